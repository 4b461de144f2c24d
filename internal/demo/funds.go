package demo

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/cluster"
	"exchange/internal/demo/market"
)

// equipFirms gives each firm what the record says it lacks: its funds, and then its key. The page's
// firm gets its key in the same way. A firm that an operator has removed gets nothing.
func (r *round) equipFirms() (err error) {
	r.opening, err = r.readState()
	if err != nil {
		return err
	}
	var firms []market.Firm
	var changed []string
	for _, firm := range append(slices.Clone(r.market.Firms), r.visitor()) {
		member := r.market.Record.Member(firm.Name)
		known := member.Standing == market.Present
		if r.gone[firm.Name] || known && !r.opening.hasFirm(firm.Name, member) {
			continue
		}
		firms = append(firms, firm)
		member.Booking = map[string]string{}
		for _, t := range transfersFor(firm, member) {
			member.Booking[t.currency] = t.total.String()
		}
		if known && len(member.Booking) > 0 {
			changed = append(changed, firm.Name)
		}
	}
	err = r.saveRecord() // for finishBookings, if the demo dies during the transfers
	if err != nil {
		return err
	}
	for _, firm := range firms {
		err = r.equip(firm, r.market.Record.Member(firm.Name))
		if err != nil {
			return cmp.Or(r.saveRecord(), err)
		}
	}
	if len(changed) > 0 {
		r.options.Notice("the funds have changed, and the difference is booked for " + someOf(changed))
	}
	return r.saveRecord()
}

func (r *round) equip(firm market.Firm, member *market.Member) error {
	member.Person = r.opening.persons[firm.Name].Since
	err := r.bookFunds(firm, member)
	if err != nil {
		return fmt.Errorf("the funds of %s: %w; correct them in the file, and start the demo again", firm.Name, err)
	}
	if member.Standing != market.Present && !member.KeyRevoked {
		err = r.twice(func() error { return r.cluster.AddKey(r.keyOf(firm.Name)) })
		if err != nil {
			return fmt.Errorf("the key of %s: %w", firm.Name, err)
		}
	}
	member.Standing = market.Present
	return nil
}

// bookFunds makes the transfers that bring a firm's opening funds to those of the file.
func (r *round) bookFunds(firm market.Firm, member *market.Member) error {
	for _, t := range transfersFor(firm, member) {
		err := r.book(firm.Name, member, t)
		if err != nil {
			return err
		}
	}
	member.Booking = nil
	return nil
}

// finishBookings repeats the transfers that the last demo had begun, so that the record has what is
// booked before it is compared with the file. No firm has traded since then. A transfer that the
// leader refuses was not booked then either, and the file may no longer ask for it.
func (r *round) finishBookings() {
	members := r.market.Record.Members
	for _, name := range slices.Sorted(maps.Keys(members)) {
		member, funds := members[name], map[string]any{}
		for currency, amount := range member.Funds {
			funds[currency] = amount
		}
		for currency, amount := range member.Booking {
			funds[currency] = amount
		}
		_ = r.bookFunds(market.Firm{Name: name, Funds: funds}, member)
		member.Booking = nil
	}
}

// transfer is a deposit or a withdrawal that brings a firm's opening funds to a new total.
type transfer struct {
	currency      string
	amount, total book.Amount
	withdraws     bool
}

// transfersFor returns the differences between a firm's funds in the file and those that are
// booked.
func transfersFor(firm market.Firm, member *market.Member) (all []transfer) {
	currencies := slices.AppendSeq(slices.Collect(maps.Keys(firm.Funds)), maps.Keys(member.Funds))
	slices.Sort(currencies)
	for _, currency := range slices.Compact(currencies) {
		t, booked := transfer{currency: currency}, amountOf(member.Funds[currency])
		if written, has := firm.Funds[currency]; has {
			t.total = amountOf(market.Text(written))
		}
		t.amount = t.total.Sub(booked)
		if t.amount.IsNegative() {
			t.amount, t.withdraws = booked.Sub(t.total), true
		}
		if t.total != booked {
			all = append(all, t)
		}
	}
	return all
}

// amountOf reads an amount that was checked before. An empty text is 0.
func amountOf(text string) book.Amount {
	amount, _ := book.ParseAmount(text)
	return amount
}

// book makes a transfer, and notes it in the record. Its id follows from the record, so a start
// that repeats an interrupted one books nothing twice.
func (r *round) book(firm string, member *market.Member, t transfer) error {
	route, id := "/v1/deposit", depositID(firm, t.currency)
	_, isChange := member.Funds[t.currency]
	if isChange {
		id = fmt.Sprint(id, "-change-", member.FundsChanges+1)
	}
	request := url.Values{"participant": {firm}, "currency": {t.currency}, "amount": {t.amount.String()},
		admin.TransferIDKey: {id}}
	if t.withdraws {
		route = "/v1/withdraw"
		request.Set("yes", "true") // an operator's withdrawals may have used up the total deposits
	}
	_, err := r.perform(route, request)
	if err != nil {
		return err
	}
	if isChange {
		member.FundsChanges++
	}
	member.NoteFunds(t.currency, t.total.String())
	return nil
}

var plainID = regexp.MustCompile(`^[\w.-]{1,40}$`)

// depositID is the id of a firm's first deposit in a currency.
func depositID(firm, currency string) string {
	if id := "demo-" + firm + "-" + currency; plainID.MatchString(id) {
		return id
	}
	return "demo-" + cluster.SeededPassword(firm, currency)
}

// readOlderFirms completes the record of an older program's market from the market itself. If the
// ledger no longer has a deposit, equip repeats it, and its id keeps it from being booked again.
func (r *round) readOlderFirms(now *state) error {
	members := r.market.Record.Members
	if !slices.ContainsFunc(slices.Collect(maps.Values(members)), func(m *market.Member) bool { return m.Unread }) {
		return nil
	}
	request := url.Values{"limit": {"1000"}}
	for more := true; more; {
		answer, err := r.perform("/v1/transfers", request)
		if err != nil {
			return fmt.Errorf("the firms' opening funds: %w", err)
		}
		page := answer.(*admin.Transfers)
		for _, row := range page.Transfers {
			if member := members[row.Participant]; member != nil && row.ID == depositID(row.Participant, row.Currency) {
				member.NoteFunds(row.Currency, row.Amount)
			}
			request.Set("after", row.Row)
		}
		more = page.More
	}
	for name, member := range members {
		if member.Unread {
			member.Person, member.Unread = now.persons[name].Since, false
		}
	}
	return nil
}
