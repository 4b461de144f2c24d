package server

import (
	"net/url"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/logon"
	"exchange/internal/server/leader"
)

// mandate is the admin.Replica through which one request of an operator acts. The login may have
// been revoked since the request arrived. So mandate checks it again at the moment when the
// request's first command is queued (step 2 in httpapi/logins.go).
type mandate struct {
	operated
	login leader.Login
	// The field begun is true once the request has passed the login check. The login is not checked
	// again, so a request that changes or removes its own operator can still write its result to
	// the audit log. Only the replica's main loop uses this field.
	begun bool
}

// serve executes an operator's request. The login is normally checked when the request's first
// command enters the leader's queue, but a change of members does not use that queue. So for such a
// change, serve checks the login itself. It then blocks all changes of reference data until the
// operation has ended, so that nobody can remove the operator meanwhile.
func (m *mandate) serve(o *admin.Operation, request url.Values) (any, error) {
	if o.ChangesMembers() && m.login.Name != "" {
		defer m.r.leader.BlockEditors()()
		if err := m.begin(); err != nil {
			return nil, err
		}
	}
	return o.Serve(m, request)
}

// Role implements admin.Replica. A login that has changed meanwhile gets the least role.
func (m *mandate) Role() logon.Role {
	if m.login.Name == "" {
		return logon.Admin
	}
	if role, holds := m.r.operators.Role(m.login.Name, m.login.Credentials); holds {
		return role
	}
	return logon.Viewer
}

func (m *mandate) holds() bool { return m.begun || !m.r.leader.Revokes(m.login) }

// begin checks the login on the loop, and marks the request as begun. It returns leader.ErrRevoked
// if the login is no longer valid, and admin.ErrStopping if the loop is not running.
func (m *mandate) begin() error {
	holds := false
	running := m.r.do(func() {
		holds = m.holds()
		m.begun = holds
	})
	switch {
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

// Edit returns an Editor, the exclusive right to change reference data, if the operator's login is
// still valid. Operators are part of the reference data. So Edit checks the login only after it has
// that right, when nobody else can change or remove the operator.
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

func (m *mandate) ConfirmClocks() (int64, error) {
	if err := m.begin(); err != nil {
		return 0, err
	}
	return m.operated.ConfirmClocks()
}

func (m *mandate) HandOver(to int) (*admin.Handover, error) {
	if err := m.begin(); err != nil {
		return nil, err
	}
	return m.operated.HandOver(to)
}
