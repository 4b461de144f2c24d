package leader

import (
	"errors"
	"slices"

	"exchange/book"
	"exchange/internal/gateway"
)

// ErrRevoked says that an operator's login no longer holds.
var ErrRevoked = errors.New("the operator was removed, or has another password or role now")

// Login is an operator whose password was right, and gateway.OperatorCredentials of the
// settings that it was checked against. The zero value stands for a client that needs no password.
type Login struct {
	Name        string
	Credentials uint64
}

// Revokes reports whether a login will no longer hold when all that this leader has queued is
// applied. An operator whom the state has never had is one of a file. The loop's.
func (l *Leader) Revokes(login Login) bool {
	if login.Name == "" {
		return false
	}
	if e := l.editor; e != nil {
		for _, record := range slices.Backward(e.undecided()) {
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

// HadOperator reports whether the state has an operator's history, which outlives a removal.
func HadOperator(m *book.Market, name string) bool { return m.Note("operator "+name) != "" }
