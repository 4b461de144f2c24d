package admin

import (
	"cmp"
	"fmt"
	"io"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"exchange/book"
)

var listTransfers = strict(Operation{
	Name: "transfers", Short: "List the newest deposits, withdrawals and transfers",
	Long: "The newest come first. exchange ledger exports all of them, with the trades and the fees.",
	Example: "  exchange admin transfers\n  exchange admin transfers FIRM1 --limit 1000 --json\n" +
		"  exchange admin transfers --from 2027-01-01 --to 2027-01-31 --after 4711-1",
	Parameters: append([]Parameter{{Key: "participant", Optional: true}}, pageParameters...),
	ReadOnly:   true, Schema: "exchange.transfers/v1", NewAnswer: func() Answer { return new(Transfers) },
	Serve: serveTransfers,
})

// Transfers is the answer with the newest rows of the ledger that are no trades or fees.
type Transfers struct {
	Transfers []TransferRow `json:"transfers"`
	// More: there are older ones. Missing says which older ones this replica cannot know.
	More    bool   `json:"more"`
	Missing string `json:"missing,omitempty"`
}

// TransferRow is one of those rows. The amounts are exact decimals.
type TransferRow struct {
	Time         time.Time `json:"time"`
	ID           string    `json:"transfer_id"`
	Kind         string    `json:"kind"`
	Participant  string    `json:"participant"`
	Counterparty string    `json:"counterparty,omitempty"`
	Currency     string    `json:"currency"`
	Amount       string    `json:"amount"`
	Balance      string    `json:"balance"`
	// Row is the id of the ledger's row, which the parameter after takes.
	Row string `json:"id"`
}

func (a *Transfers) Print(out io.Writer) {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	if len(a.Transfers) == 0 {
		fmt.Fprintln(w, "there are no transfers")
	} else {
		fmt.Fprintln(w, "TIME\tID\tKIND\tPARTICIPANT\tCURRENCY\tAMOUNT\tBALANCE")
	}
	for _, t := range a.Transfers {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", t.Time.Format(time.RFC3339), t.ID, t.Kind, t.Participant,
			t.Currency, t.Amount, t.Balance)
	}
	w.Flush()
	if a.More {
		fmt.Fprintln(out, "there are older ones: add --after", a.Transfers[len(a.Transfers)-1].Row)
	}
	if a.Missing != "" {
		fmt.Fprintln(out, "warning:", a.Missing)
	}
}

func serveTransfers(r Replica, request url.Values) (any, error) {
	q, err := pageQuery(request)
	if err != nil {
		return nil, err
	}
	q.Transfers = true
	limit := q.Limit - 1
	if request.Has("participant") {
		var unknown error
		err := r.Read(func(m *book.Market, _ bool) { _, unknown = holder(m, q.Participant) })
		if err = cmp.Or(err, unknown); err != nil {
			return nil, err
		}
	}
	page, err := r.Ledger().List(reading(r), q)
	a := &Transfers{Transfers: []TransferRow{}, More: len(page.Rows) > limit, Missing: page.Missing}
	for _, row := range page.Rows[:min(len(page.Rows), limit)] {
		a.Transfers = append(a.Transfers, TransferRow{time.Unix(0, row.Time).UTC(), row.TransferID, row.Kind.String(),
			row.Owner, row.Other, row.Currency, row.Amount.String(), row.Balance.String(), row.ID().String()})
	}
	return a, err
}

// explainFundsGone names all who would give something back for a trade, with what they have. The
// participant that got its fees is easily overlooked.
func explainFundsGone(m *book.Market, t *book.Trade, payee uint16) string {
	base, quote := m.Currencies(t.Instrument)
	var all []string
	add := func(role string, participant uint16, currencies ...string) {
		if participant == 0 || !book.AccountsOf(m).HasBalances(participant) || book.AccountsOf(m).UsesCredit(participant) {
			return
		}
		name := m.Participant(participant)
		for i, currency := range currencies {
			currencies[i] = balanceOf(m, name, currency).Available + " " + currency
		}
		all = append(all, fmt.Sprintf("%s (%s) %s", name, role, strings.Join(currencies, " and ")))
	}
	add("buyer", m.Session(t.Sessions[book.Buy]).Participant, base, quote)
	add("seller", m.Session(t.Sessions[book.Sell]).Participant, quote)
	add("got the fees", payee, quote)
	return "available: " + strings.Join(all, ", ")
}
