package logon

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"exchange/book"
	"exchange/internal/store/reports"
)

var selfTrades = map[string]book.SelfTrade{
	"": book.SelfTradeAllowed, "allowed": book.SelfTradeAllowed, "cancel-newest": book.CancelNewest,
	"cancel-oldest": book.CancelOldest, "cancel-both": book.CancelBoth,
	"decrement": book.DecrementAndCancel,
}

// The lengths of the fields of a login and of a firm, in bytes.
const (
	ouchUsernameLen = 6
	OUCHPasswordLen = 10
	ouchFirmLen     = 4
)

// Check validates an account from a file or a command. It does not look at other accounts.
func (a *OUCHAccount) Check() error {
	badFirm := func(f string) bool { return len(f) > ouchFirmLen || !printable(f) }
	switch {
	case a.Username == "" || len(a.Username) > ouchUsernameLen ||
		strings.Trim(strings.ToUpper(a.Username), "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") != "":
		return fmt.Errorf("username %q: 1 to %d letters and digits", a.Username, ouchUsernameLen)
	case a.PasswordHash != "" && a.Password != "":
		return errors.New("password and password_hash: set one of them")
	case a.PasswordHash != "" && checkHash(a.PasswordHash) != nil:
		return fmt.Errorf("password_hash: %w", checkHash(a.PasswordHash))
	case slices.ContainsFunc(a.Firms, badFirm) || slices.Contains(a.Firms, ""):
		return fmt.Errorf("firms %q: each of 1 to %d letters", a.Firms, ouchFirmLen)
	case a.PasswordHash == "" && CheckOUCHPassword(a.Password) != nil:
		return CheckOUCHPassword(a.Password)
	case badFirm(a.Firm):
		return fmt.Errorf("firm %q: at most %d letters", a.Firm, ouchFirmLen)
	case a.MaxRate < 0 || a.MaxRate > 1_000_000_000:
		return fmt.Errorf("max_rate %d; it must lie in 0..1000000000", a.MaxRate)
	}
	return cmp.Or(checkSelfTrade(a.SelfTrade), checkResetRule(a.ResetNumbers))
}

// SelfTradeRule returns the rule that the setting self_trade names.
func (a *OUCHAccount) SelfTradeRule() book.SelfTrade { return selfTrades[a.SelfTrade] }

// Hashed returns the account with a hash in the place of a plain password. The salt follows from
// the user name, so every replica and every command makes the same hash of the same file. The cost
// is low, about a millisecond: the files have the password anyway, and may have thousands.
func (a OUCHAccount) Hashed() OUCHAccount {
	if a.Password == "" {
		return a
	}
	login := [2]string{strings.ToUpper(a.Username), strings.ToUpper(a.Password)}
	plainHashes.Lock()
	defer plainHashes.Unlock()
	if plainHashes.of[login] == "" {
		if len(plainHashes.of) >= 2*reports.MaxSessions {
			clear(plainHashes.of)
		}
		plainHashes.of[login] = RepeatableHash("OUCH account "+login[0], login[1])
	}
	a.Password, a.PasswordHash = "", plainHashes.of[login]
	return a
}

// plainHashes caches the results of Hashed, by user name and password: a large file is read many
// times while it is applied.
var plainHashes = struct {
	sync.Mutex
	of map[[2]string]string
}{of: map[[2]string]string{}}

// RepeatableHash returns a cheap hash whose salt follows from the name of the password's owner. It
// is for passwords that are stored in plain text anyway.
func RepeatableHash(owner, password string) string {
	salt := sha256.Sum256([]byte("exchange: salt of the " + owner))
	h := PasswordHash{Cost: PassingHashCost, Salt: salt[:saltLen]}
	return h.text(h.Of([]byte(password)))
}

func checkHash(text string) error {
	_, err := ParsePasswordHash(text)
	return err
}

func checkSelfTrade(mode string) error {
	if _, known := selfTrades[mode]; !known {
		return fmt.Errorf("self_trade %q; choose one of: allowed, cancel-newest, cancel-oldest, cancel-both, decrement", mode)
	}
	return nil
}

func printable(s string) bool {
	for _, r := range s {
		if r < ' ' || r > '~' {
			return false
		}
	}
	return true
}

// CheckOUCHPassword returns an error if a login cannot carry the password.
func CheckOUCHPassword(password string) error {
	if password == "" || len(password) > OUCHPasswordLen || !printable(password) ||
		strings.TrimSpace(password) != password {
		return fmt.Errorf("the password needs 1 to %d characters, without blanks at its ends", OUCHPasswordLen)
	}
	return nil
}
