package server

import (
	"net/url"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/server/leader"
)

// mandate is the admin.Replica of one request. It checks the operator's login at the moment when
// the request's first command is queued: step 2 of httpapi/logins.go.
type mandate struct {
	operated
	login leader.Login
	// begun: the request has a place in the log. It may then put its result on record, even if it
	// has changed its own operator. The loop's.
	begun bool
}

// serve carries an operation out. A change of members is no command of the leader's queue, so it
// keeps the operators from being changed meanwhile.
func (m *mandate) serve(o *admin.Operation, request url.Values) (any, error) {
	if o.ChangesMembers() && m.login.Name != "" {
		defer m.r.leader.BlockEditors()()
		if err := m.begin(); err != nil {
			return nil, err
		}
	}
	return o.Serve(m, request)
}

func (m *mandate) holds() bool { return m.begun || !m.r.leader.Revokes(m.login) }

// begin returns leader.ErrRevoked unless the request may take effect from now on.
func (m *mandate) begin() error {
	holds := false
	switch running := m.r.do(func() {
		holds = m.holds()
		m.begun = holds
	}); {
	case !running:
		return admin.ErrStopping
	case !holds:
		return leader.ErrRevoked
	}
	return nil
}

func (m *mandate) Propose(f func(*book.Market) ([]book.Command, error)) error {
	return m.operated.Propose(func(market *book.Market) ([]book.Command, error) {
		if !m.holds() {
			return nil, leader.ErrRevoked
		}
		commands, err := f(market)
		m.begun = m.begun || err == nil
		return commands, err
	})
}

// Edit checks the login once it has the editor: nobody else can change operators then.
func (m *mandate) Edit() (admin.Editor, error) {
	editor, err := m.operated.Edit()
	if err != nil {
		return nil, err
	}
	if err := m.begin(); err != nil {
		editor.Close()
		return nil, err
	}
	return editor, nil
}

func (m *mandate) ConfirmClocks(earliest int64) (int64, error) {
	if err := m.begin(); err != nil {
		return 0, err
	}
	return m.operated.ConfirmClocks(earliest)
}

func (m *mandate) HandOver(to int) (*admin.Handover, error) {
	if err := m.begin(); err != nil {
		return nil, err
	}
	return m.operated.HandOver(to)
}
