package leader

import (
	"errors"
	"slices"

	"exchange/book"
	"exchange/internal/gateway"
)

// ErrRevoked means that an operator's login is no longer valid.
var ErrRevoked = errors.New("the operator was removed, or has another password or role now")

// Login identifies an operator who has given the right password. Credentials is the fingerprint
// (gateway.OperatorCredentials) of the settings against which the password was checked. The zero
// value stands for a client that needs no password.
type Login struct {
	Name        string
	Credentials uint64
}

// Revokes reports whether a login will be invalid once all commands that this leader has queued are
// applied. If the replicated state has never had the operator, the operator comes from a
// configuration file, and the login stays valid. Only the replica's loop may call Revokes.
func (l *Leader) Revokes(login Login) bool {
	if login.Name == "" {
		return false
	}
	if e := l.editor; e != nil {
		for _, record := range slices.Backward(e.unapplied()) {
			if change, is := record.(book.OperatorChange); is && change.Name == login.Name {
				return change.Op == book.OpRemove || gateway.OperatorCredentials(change.Settings) != login.Credentials
			}
		}
	}
	if stored, exists := l.r.Market().Operator(login.Name); exists {
		return gateway.OperatorCredentials(stored.Settings) != login.Credentials
	}
	return HadOperator(l.r.Market(), login.Name)
}

// HadOperator reports whether the state has, or has ever had, an operator with this name. It looks
// for a book.Note that is stored for each operator, and that remains after the operator is removed.
func HadOperator(m *book.Market, name string) bool { return m.Note("operator "+name) != "" }
