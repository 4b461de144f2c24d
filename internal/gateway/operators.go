package gateway

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"exchange/book"
)

// Operator may use the administrative port.
type Operator struct {
	Name         string `toml:"name"`
	PasswordHash string `toml:"password_hash" comment:"argon2id hash of the password, from exchange config hash-password."`
}

// Operators checks their logins, with the same delays after failures as those of clients.
type Operators struct {
	hash      map[string]*passwordHash
	checker   *logonChecker
	failures  failures
	monotonic func() int64
}

// ErrLogin: name or password is wrong.
var ErrLogin = errors.New("name or password is wrong")

// CheckOperators says what is wrong with the operators of a configuration.
func CheckOperators(all []Operator) error {
	names := map[string]bool{}
	for _, o := range all {
		if err := o.Check(); err != nil {
			return fmt.Errorf("operators: %s: %w", o.Name, err)
		}
		if names[o.Name] {
			return fmt.Errorf("operators: name %q: each once", o.Name)
		}
		names[o.Name] = true
	}
	return nil
}

// Check says what is wrong with an operator, from a file or from a command.
func (o *Operator) Check() error {
	if o.Name == "" || len(o.Name) > 32 || !printable(o.Name) || strings.ContainsAny(o.Name, " :") {
		return fmt.Errorf("name %q: 1 to 32 characters without blank and colon", o.Name)
	}
	if err := hashFault(o.PasswordHash); err != nil {
		return fmt.Errorf("password_hash: %w", err)
	}
	return nil
}

// NewOperators takes operators that were checked.
func NewOperators(all []Operator, monotonic func() int64) *Operators {
	o := &Operators{hash: map[string]*passwordHash{}, checker: newLogonChecker(), monotonic: monotonic}
	for _, operator := range all {
		if hash, err := parsePasswordHash(operator.PasswordHash); err == nil {
			o.hash[operator.Name] = &hash
		}
	}
	return o
}

// Login checks a name and a password. It may take some seconds after failures.
func (o *Operators) Login(name, password string, from netip.Addr) error {
	hash := o.hash[name]
	known := hash != nil
	for _, any := range o.hash { // an unknown name costs as much as a wrong password
		if hash == nil {
			hash = any
		}
	}
	right, why := o.failures.checked(name, from, o.monotonic, time.Sleep, func() bool {
		if hash == nil {
			return false
		}
		_, right := o.checker.check(hash, book.ClientID{}, from, []byte(password))
		return right && known
	})
	if why == nil && !right {
		return ErrLogin
	}
	return why
}

// Failed is how many logins were refused.
func (o *Operators) Failed() uint64 { return o.failures.count.Load() }
