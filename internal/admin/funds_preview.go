package admin

import (
	"cmp"
	"fmt"
	"io"

	"exchange/book"
)

// preview completes the answer to the dry run of a deposit, a withdrawal or a transfer. It returns
// the error that booking would give now.
func (a *Transferred) preview(r Replica, e *enactment, t *book.Transfer) (refusal error) {
	a.DryRun = true
	err := r.Read(func(m *book.Market, _ bool) {
		var record book.Record
		record, refusal = e.record(m)
		if refusal != nil {
			return
		}
		if why := m.Preview(record).Reason; why != book.NoReason {
			refusal = e.explain(m, why)
			return
		}
		var change book.Amount
		if !a.Repeated {
			change, _ = book.ParseAmount(t.Amount) // Preview has checked it.
		}
		if t.To != "" {
			a.To = new(balanceAfter(m, t.To, t.Currency, change))
		}
		if t.Withdraw {
			change = book.Amount{}.Sub(change)
		}
		a.Balance = balanceAfter(m, t.Participant, t.Currency, change)
		a.Warnings = restrictionsOf(m, t.Participant, t.To)
	})
	return cmp.Or(err, refusal)
}

// balanceAfter returns what a participant would have of a currency after a change.
func balanceAfter(m *book.Market, participant, currency string, change book.Amount) Balance {
	number, _ := holder(m, participant) // 0 has no balances
	after := book.AccountsOf(m).Balance(number, currency)
	after.Total = after.Total.Add(change)
	return describeBalance(participant, after)
}

func (a *Transferred) printPreview(out io.Writer, what string) {
	fmt.Fprintf(out, "dry run: the %s of %s %s would be booked\n", what, a.Amount, a.Currency)
	for _, b := range []*Balance{&a.Balance, a.To} {
		if b != nil {
			fmt.Fprintf(out, "%s would have %s %s, of which %s would be available\n", b.Participant, b.Balance,
				b.Currency, b.Available)
		}
	}
	if a.First {
		fmt.Fprintf(out, "all orders of %s would then need buying power\n", cmp.Or(a.To, &a.Balance).Participant)
	}
	fmt.Fprint(out, a.creditNote(cmp.Or(a.To, &a.Balance).Participant))
	for _, warning := range a.Warnings {
		fmt.Fprintln(out, "warning:", warning)
	}
}
