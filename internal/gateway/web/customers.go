package web

import (
	"bytes"
	"slices"
	"strings"

	"exchange/book"
)

// An order may have an account, and the routes for orders and fills can filter by account. An
// omnibus participant, such as a broker, uses one account for each of its customers. If the gateway
// ignored a filter of such a participant, it would show or cancel the orders of other customers. So
// an omnibus participant gets an error for the parameters that are otherwise ignored to suit
// Coinbase's libraries.

var (
	errAccount        = invalid("%v", book.AccountInvalid)
	errAccountNotHere = invalid("account is only for /orders and /fills, and only once: " +
		"the exchange keeps no balances of customers")
	errProfile = invalid("profile_id selects no customer: use account")
)

const noUserFilter = "the channel user has the orders of all accounts: leave out account and profile_id, " +
	"and read the field account of each message"

// isOmnibus reports whether the client's participant trades for many customers, each with an
// account.
func (g *Gateway) isOmnibus(l login) bool { return g.on.Directory.IsOmnibus(l.session) }

// refuseOmnibus returns the given refusal if the client is an omnibus participant, and otherwise
// nil.
func (g *Gateway) refuseOmnibus(l login, why *refusal) *refusal {
	if g.isOmnibus(l) {
		return why
	}
	return nil
}

// takeOwner consumes and checks the parameters profile_id and account, and sets c.account. The
// parameter profile_id selects nothing, because each participant has only one profile.
func (g *Gateway) takeOwner(c *call) *refusal {
	profile, found := c.params.cut("profile_id")
	unset := !c.http.IsDelete() && (profile == "" || profile == zeroUUID)
	if found && !unset && g.isOmnibus(c.login) && profile != profileID(c.key.Participant) {
		return errProfile
	}
	isAccount := func(p param) bool { return p.name == "account" }
	at := slices.IndexFunc(c.params, isAccount)
	if at < 0 {
		return nil
	}
	path := c.http.URI().PathOriginal()
	hasOrders := bytes.HasPrefix(path, []byte("/orders")) || bytes.HasPrefix(path, []byte("/fills"))
	switch account := c.params[at].value; {
	case !hasOrders || slices.ContainsFunc(c.params[at+1:], isAccount):
		return g.refuseOmnibus(c.login, errAccountNotHere)
	case account == "":
		return g.refuseOmnibus(c.login, errAccount)
	case !book.IsAccount([]byte(account)):
		return errAccount
	}
	c.account = book.MakeClientID(c.params.take("account"))
	return nil
}

// selects reports whether an order or a fill with the given account passes the request's account
// filter.
func (c *call) selects(account *book.ClientID) bool {
	return c.account[0] == 0 || c.account == *account
}

// checkIgnored refuses unknown parameters from an omnibus participant, on the routes that ignore
// them for other participants. It allows the names in known, empty values, and values that repeat
// the id in the path.
func (g *Gateway) checkIgnored(c *call, known ...string) *refusal {
	at := slices.IndexFunc(c.params, func(p param) bool {
		return !slices.Contains(known, p.name) && p.value != "" && p.value != c.id &&
			p.value != strings.TrimPrefix(c.id, "client:")
	})
	if at < 0 {
		return nil
	}
	return g.refuseOmnibus(c.login, c.params[at:].refuseAny())
}

// checkCancel refuses to cancel an order that does not belong to the account in the request. An
// order's account never changes, so the check is still valid when the cancel is executed.
func (g *Gateway) checkCancel(c *call, id uint64, name *book.ClientID) *refusal {
	if bad := g.checkIgnored(c, "product_id"); bad != nil || c.account[0] == 0 {
		return bad
	}
	order, bad := g.findOrder(c, id, name)
	if bad == errMayWait {
		// The order may be queued for a busy instrument. It could trade before the client retries,
		// so its account is looked up in the queue.
		bad = g.read(func(m *book.Market) { order.Account = m.WebAccount(c.session, name) })
	}
	if bad == nil && !c.selects(&order.Account) {
		return errNotFound
	}
	return bad
}

// accountOf returns the account of the order that a report is about. It may have to read from disk.
func (g *Gateway) accountOf(e *book.Event) book.ClientID {
	if e.Details() == 0 {
		return book.ClientID{}
	}
	details, _ := g.on.Directory.Details(e.Details())
	return book.MakeClientID(details.Account())
}

// selects reports whether the order of an event passes the account filter of a mass cancel.
func (r *request) selects(m *book.Market, e *book.Event) bool {
	if r.account[0] == 0 {
		return true
	}
	details, _ := m.Details().Get(e.Details())
	return book.MakeClientID(details.Account()) == r.account
}

// account writes the field "account", unless the account is empty.
func (o *object) account(account *book.ClientID) {
	if account[0] != 0 {
		o.b = appendQuoted(o.key("account"), account.Text())
	}
}
