package gateway

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/gateway/eventloop"
	ouchadapter "exchange/internal/gateway/ouch"
	"exchange/internal/logon"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// ouchLogin is an account and what its login must be.
type ouchLogin struct {
	username, password, certificate string
	hash                            *passwordHash // nil: the password is known
	account                         ouch.Account
}

// is tells whether the login has the account's password, and gives the proof of that for the next
// leader. A hash is of the password in capitals; one that was made of something else is for
// those who write it exactly so.
func (a *ouchLogin) is(l *soupbin.Login, e *Entry, from netip.Addr) (proof book.ClientID, right bool) {
	if a.hash == nil {
		return proof, l.Is(a.username, a.password)
	}
	password := ouch.Trim(l.Password[:])
	spellings := slices.CompactFunc([][]byte{bytes.ToUpper(password), password}, bytes.Equal)
	return e.directory.checker.check(a.hash, e.directory.lastProof(a.account.Session), from, spellings...)
}

// newOUCHLogin takes an account that has been checked. stored: its settings are the state's.
func newOUCHLogin(number uint16, a logon.OUCHAccount, stored bool) *ouchLogin {
	login := &ouchLogin{username: a.Username, password: a.Password, certificate: a.Certificate, account: ouch.Account{
		Session: number, Firm: ouch.MakeFirm(a.Firm), Firms: []ouch.Firm{}, MaxRate: a.MaxRate,
		SelfTrade: a.SelfTradeRule(),
	}}
	for _, f := range a.Firms {
		login.account.Firms = append(login.account.Firms, ouch.MakeFirm(f))
	}
	if hash, err := parsePasswordHash(a.PasswordHash, stored); err == nil {
		login.hash = &hash
	}
	return login
}

var ouchProtocol = protocol{name: "OUCH", adapt: newOUCHClient, refusal: ouchRefusal, holdsLogins: true}

// ouchClient decides on the login of one OUCH connection. It is the directory of its acceptor.
type ouchClient struct {
	*client
	ouchadapter.Claims
	d        *Directory
	username string // that the login gave
}

func newOUCHClient(of *client) (eventloop.Adapter, eventloop.Owner) {
	c := &ouchClient{client: of, d: of.g.e.directory}
	adapter := ouchadapter.New(c.Conn, c.g.e.on.Reports, func(claims ouchadapter.Claims) ouch.Directory {
		c.Claims = claims
		return c
	})
	adapter.NeedsDisk = c.d.NeedsDisk
	return adapter, c
}

// Account finds the account of a login, and checks its credentials.
func (c *ouchClient) Account(l *soupbin.Login) (account ouch.Account, ok bool) {
	c.spoke.Store(true)
	c.username = string(ouch.Trim(l.Username[:]))
	if !c.awaitOpening() {
		c.Abandon()
		return account, false
	}
	entry := c.d.logons.named(book.OUCH, c.username)
	a := entry.ouch
	if a != nil {
		c.beginLogon(entry)
	}
	if !c.checked(strings.ToUpper(c.username), func() (right bool) {
		if a != nil {
			c.Proof, right = a.is(l, c.g.e, c.from)
		}
		return right && certified(c.TLS(), a.certificate)
	}) {
		return account, false
	}
	account = a.account
	account.Stream, account.Earliest = c.StreamName(account.Session), c.Earliest()
	account.Gateway = c.g.e.cfg.ID
	return account, true
}

// awaitOpening holds a login until a demo's market is whole. It returns false if the client has
// left meanwhile, or if the replica stops.
func (c *ouchClient) awaitOpening() bool {
	on := &c.g.e.on
	return !on.Opening.Holds(c.username) || on.Opening.Await(func() bool { return c.HungUp() || on.Stopping() })
}

// Earliest returns the current value of ouch.Account.Earliest.
func (c *ouchClient) Earliest() int64 { return c.d.earliest.Load() }

// ReducesOverRate reports whether the market executes a reduction above the account's rate.
func (c *ouchClient) ReducesOverRate() bool { return c.d.ReducesOverRate() }

// StreamName is that of ouch.StreamNames.
func (c *ouchClient) StreamName(session uint16) soupbin.Session { return c.d.logons.stream(session) }

// Closed logs a login that was refused.
func (c *ouchClient) Closed(reason string, fault error) {
	if c.username != "" && c.session == 0 {
		reason = "no such user name" // the acceptor's reason repeats the name
	}
	c.closed(reason, fault)
	if c.Claimed() || c.username == "" {
		return
	}
	if line := c.refusedLogon(reason); line != nil {
		line.Str("username", c.d.logons.loggedUserName(c.username)).Msg("OUCH login refused")
	}
}

// Details lets OUCH have the same.
func (c *ouchClient) Details(number uint32) (book.Details, bool) { return c.d.Details(number) }
