package market

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"exchange/internal/apikey"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/reference"
)

// Record is what a demo has given the firms of its market. A lasting demo keeps it as JSON. With
// the record, the next start can tell an edit of the file from an operator's command, and can give
// each firm the logins that are on its handout.
type Record struct {
	// Reference is the reference data of the file that was applied last, as an export.
	Reference string `json:"reference"`
	// The next three are settings of that file.
	Currency     string `json:"currency"`
	FeedSession  string `json:"feed_session"`
	RequireCover bool   `json:"require_cover,omitempty"`
	// Members has every firm that was ever in the file, by name.
	Members map[string]*Member `json:"members"`
	// Logins has every FIX session and OUCH account that was ever in the file: see loginName.
	Logins map[string]*Login `json:"logins"`
}

// Standing says how far a firm is in the market.
type Standing string

// A firm is Absent, then Joining, and Present once it has its funds and its key. It is Leaving when
// the file no longer has it, and has Left once that file is applied. It is Present again when the
// file gets it back.
const (
	Absent  Standing = ""
	Joining Standing = "joining"
	Present Standing = "present"
	Leaving Standing = "leaving"
	Left    Standing = "left"
)

// IsOut reports whether the demo itself has removed the firm, or has begun to.
func (s Standing) IsOut() bool { return s == Leaving || s == Left }

// Member is a firm in the Record.
type Member struct {
	Standing Standing `json:"standing,omitempty"`
	// Person tells the firm from a later holder of its name: see admin.Person.
	Person uint64 `json:"person,omitempty"`
	// Account is the name of the OUCH account that the demo has made for the firm.
	Account string `json:"account,omitempty"`
	// Funds has the opening balances that are booked. FundsChanges counts the bookings after the
	// first one of each currency, and so gives each its id.
	Funds        map[string]string `json:"funds,omitempty"`
	FundsChanges int               `json:"funds_changes,omitempty"`
	// Booking has the opening balances that the demo is about to book, by currency. A demo that
	// finds some here does not know which of them are booked.
	Booking map[string]string `json:"booking,omitempty"`
	// KeyRevoked says that an operator has removed the firm's key. KeyNumber counts its
	// replacements.
	KeyRevoked bool `json:"key_revoked,omitempty"`
	KeyNumber  int  `json:"key_number,omitempty"`
	// Unread says that an older program has added the firm. Person and Funds are then still to be
	// read from the market.
	Unread bool `json:"unread,omitempty"`
}

// NoteFunds notes the opening balance that is booked in a currency.
func (m *Member) NoteFunds(currency, amount string) {
	if m.Funds == nil {
		m.Funds = map[string]string{}
	}
	m.Funds[currency] = amount
}

// Login is a FIX session or an OUCH account in the Record. Its Owner never changes.
type Login struct {
	Owner string `json:"owner"`
	// Password is the one that the demo has made; empty: the file has always given one.
	Password string `json:"password,omitempty"`
	// Revoked says that an operator has removed the login, or changed its password or its owner.
	Revoked bool `json:"revoked,omitempty"`
}

// NewRecord returns the record of a market that has never run.
func NewRecord() *Record {
	return &Record{Members: map[string]*Member{}, Logins: map[string]*Login{}}
}

// Member returns a firm's entry, which it adds if there is none.
func (r *Record) Member(name string) *Member {
	if r.Members[name] == nil {
		r.Members[name] = new(Member)
	}
	return r.Members[name]
}

// Key returns the API key that the demo gives a firm.
func (r *Record) Key(firm, seed string) apikey.Credentials {
	if member := r.Members[firm]; member != nil && member.KeyNumber > 0 {
		seed = fmt.Sprint(seed, " replacement ", member.KeyNumber)
	}
	return apikey.FromSeed(firm, seed)
}

// SessionKey returns the key of a FIX session, whose name is SENDER>TARGET.
func SessionKey(name string) reference.Key { return reference.Key{Kind: reference.Session, Name: name} }

// AccountKey returns the key of an OUCH account.
func AccountKey(name string) reference.Key { return reference.Key{Kind: reference.Account, Name: name} }

// loginName is a login's key in Record.Logins. OUCH does not tell upper from lower case.
func loginName(key reference.Key) string {
	if key.Kind == reference.Account {
		key.Name = strings.ToUpper(key.Name)
	}
	return key.String()
}

// Login returns the entry of a session or an account; nil: there is none.
func (r *Record) Login(key reference.Key) *Login { return r.Logins[loginName(key)] }

// claim returns a login's entry, which it adds for the owner if there is none.
func (r *Record) claim(key reference.Key, owner string) *Login {
	if r.Login(key) == nil {
		r.Logins[loginName(key)] = &Login{Owner: owner}
	}
	return r.Login(key)
}

// otherOwner returns the owner of a login, if that is not the participant.
func (r *Record) otherOwner(key reference.Key, participant string) string {
	if login := r.Login(key); login != nil && login.Owner != participant {
		return login.Owner
	}
	return ""
}

// NoteApplied notes the configuration that the market has now.
func (r *Record) NoteApplied(c *config.Config) {
	r.Reference = string(reference.OfConfig(c).Export())
	r.Currency, r.RequireCover = c.Web.Quote, c.Funds.RequireCover
}

// Restart prepares the record for an empty market. The firms keep their logins. With replace, a key
// or a generated password that an operator has revoked is replaced, so that it never works again.
// It returns the firms that this concerns.
func (r *Record) Restart(replace bool) (firms []string) {
	r.Reference = ""
	for name, member := range r.Members {
		if replace && member.KeyRevoked && name != PageFirm {
			member.KeyNumber++
			firms = append(firms, name)
		}
		*member = Member{Account: member.Account, KeyNumber: member.KeyNumber}
	}
	for _, login := range r.Logins {
		if replace && login.Revoked && login.Password != "" {
			login.Password = rand.Text()[:logon.OUCHPasswordLen]
			firms = append(firms, login.Owner)
		}
		login.Revoked = false
	}
	slices.Sort(firms)
	return slices.DeleteFunc(slices.Compact(firms), func(name string) bool { return r.Members[name] == nil })
}

var (
	generatedPassword = regexp.MustCompile(`^[A-Z2-7]{10}$`)
	generatedAccount  = regexp.MustCompile(`^[FU]\d+$`)
)

// RecordOfOlder makes the record of a market that an older program has run. That program has left
// its last configuration, the passwords by SenderCompID or user name, and the firms' handouts.
func RecordOfOlder(c *config.Config, passwords map[string]string, firms []string) *Record {
	r := NewRecord()
	for _, name := range append(firms, PageFirm) {
		r.Members[name] = &Member{Standing: Present, Unread: true}
		if !slices.Contains(c.Participants, name) { // the file lost it, and it stayed in the market
			c.Participants = append(c.Participants, name)
		}
	}
	keep := func(key reference.Key, owner, password string) {
		login := r.claim(key, owner)
		if generatedPassword.MatchString(password) {
			login.Password = password
		}
	}
	for _, s := range c.FIXSessions {
		keep(SessionKey(s.Name()), s.Participant, passwords[s.Sender])
	}
	for _, a := range c.OUCHAccounts {
		keep(AccountKey(a.Username), a.Participant, a.Password)
		member := r.Members[a.Participant]
		if member != nil && (a.Username == a.Participant || generatedAccount.MatchString(a.Username)) {
			member.Account = a.Username
		}
	}
	r.NoteApplied(c)
	r.FeedSession = c.FeedSession
	return r
}

// Continue gives the file the record of the market that it continues. The names of firms with a
// count may change by that.
func (f *File) Continue(r *Record) error {
	f.Record = r
	if f.tables == nil {
		return nil
	}
	return f.expandFirms()
}
