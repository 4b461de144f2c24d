package gateway

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"net/netip"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/logon"
)

// Operators checks their logins, with the same delays after failures as those of clients.
type Operators struct {
	texts     atomic.Pointer[map[string]string] // by name; see Operator.Text
	checker   *logonChecker
	failures  guesses
	monotonic func() int64
}

// ErrLogin: name or password is wrong.
var ErrLogin = errors.New("name or password is wrong")

// NewOperators admits operators of a file that were checked.
func NewOperators(all []logon.Operator, monotonic func() int64) *Operators {
	o := &Operators{checker: newLogonChecker(), monotonic: monotonic}
	o.Admit(nil, all)
	return o
}

// Admit replaces the operators with those of the state and of a file. Where both have a name, the
// state's password counts. Delays after failed logins stay.
func (o *Operators) Admit(stored []book.OperatorSpec, file []logon.Operator) {
	texts := map[string]string{}
	for _, operator := range file {
		texts[operator.Name] = operator.Text()
	}
	for _, operator := range stored {
		texts[operator.Name] = operator.Settings
	}
	o.texts.Store(&texts)
}

// operatorHash returns the hash of an operator's password. For an unknown name it is another
// operator's, so that the name costs as much as a wrong password; nil: there is none.
func operatorHash(texts map[string]string, name string) (_ *passwordHash, known bool) {
	text, known := texts[name]
	if !known {
		for name, text = range texts {
			break
		}
	}
	operator, err := logon.ParseOperator(name, text)
	if err != nil {
		return nil, false
	}
	hash, _ := parsePasswordHash(operator.PasswordHash, false)
	return &hash, known
}

// OperatorCredentials is a fingerprint of an operator's settings, which changes with the password.
// It is 0 only for empty settings.
func OperatorCredentials(settings string) uint64 {
	if settings == "" {
		return 0
	}
	sum := sha256.Sum256([]byte(settings))
	return binary.LittleEndian.Uint64(sum[:]) | 1
}

// Credentials returns the OperatorCredentials of a name; 0: there is no such operator.
func (o *Operators) Credentials(name string) uint64 {
	return OperatorCredentials((*o.texts.Load())[name])
}

// Role returns the role of a login; false: the operator's settings have changed since.
func (o *Operators) Role(name string, credentials uint64) (logon.Role, bool) {
	text := (*o.texts.Load())[name]
	operator, err := logon.ParseOperator(name, text)
	return operator.Role, err == nil && OperatorCredentials(text) == credentials
}

// Login checks a name and a password, and returns the OperatorCredentials that it went by. It may
// take some seconds after failures.
func (o *Operators) Login(name, password string, from netip.Addr) (credentials uint64, err error) {
	texts := *o.texts.Load()
	hash, known := operatorHash(texts, name)
	right, why := o.failures.of(known).checked(name, from, o.monotonic, time.Sleep, func() bool {
		if hash == nil {
			return false
		}
		_, right := o.checker.check(hash, book.ClientID{}, from, []byte(password))
		return right && known
	})
	if why == nil && !right {
		return 0, ErrLogin
	}
	return OperatorCredentials(texts[name]), why
}

// Failed is how many logins were refused.
func (o *Operators) Failed() uint64 { return o.failures.count() }
