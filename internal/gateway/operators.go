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

// Operators authenticates the exchange's operators. Failed logins cause the same delays as the
// failed logons of clients.
type Operators struct {
	// The field texts maps an operator's name to its settings, in the format of
	// logon.Operator.Text.
	texts     atomic.Pointer[map[string]string]
	checker   *logonChecker
	failures  logonFailures
	monotonic func() int64
}

// errLogin is the error that Login returns for a wrong name or password.
var errLogin = errors.New("name or password is wrong")

// NewOperators returns an Operators that accepts the given operators from the configuration file.
// The caller must have validated their settings.
func NewOperators(all []logon.Operator, monotonic func() int64) *Operators {
	o := &Operators{checker: newLogonChecker(), monotonic: monotonic}
	o.Admit(nil, all)
	return o
}

// Admit replaces the set of operators with those of the replicated state and the configuration
// file. If a name is in both, the state's settings apply. Delays from earlier failed logins stay in
// effect.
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

// operatorHash returns the hash of an operator's password. For an unknown name it returns another
// operator's hash, so that the time of the check does not reveal which names exist. It returns nil
// if there are no valid settings to take a hash from.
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

// OperatorCredentials returns a fingerprint of an operator's settings, which changes with the
// password. It is 0 only for empty settings.
func OperatorCredentials(settings string) uint64 {
	if settings == "" {
		return 0
	}
	sum := sha256.Sum256([]byte(settings))
	return binary.LittleEndian.Uint64(sum[:]) | 1
}

// Credentials returns the OperatorCredentials of the named operator, or 0 if there is no such
// operator.
func (o *Operators) Credentials(name string) uint64 {
	return OperatorCredentials((*o.texts.Load())[name])
}

// Role returns the role of an operator who has logged in. It returns false if the operator's
// settings have changed since Login returned the given credentials.
func (o *Operators) Role(name string, credentials uint64) (logon.Role, bool) {
	text := (*o.texts.Load())[name]
	operator, err := logon.ParseOperator(name, text)
	return operator.Role, err == nil && OperatorCredentials(text) == credentials
}

// Login checks a name and a password, and returns the OperatorCredentials of the settings that it
// checked them against. After failed logins, it may block for several seconds.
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
		return 0, errLogin
	}
	return OperatorCredentials(texts[name]), why
}
