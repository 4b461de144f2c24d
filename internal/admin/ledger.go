package admin

import (
	"cmp"
	"fmt"
	"io"
	"net/url"
	"text/tabwriter"
	"time"

	"exchange/book"
	"exchange/internal/ledger"
)

var listLedger = strict(Operation{
	Name: "ledger", Short: "List the newest changes of a participant's balances",
	Long: "The newest come first, also those of earlier days. exchange ledger exports whole days.",
	Example: "  exchange admin ledger FIRM1\n  exchange admin ledger FIRM1 --currency USD --after 4711-1 --json\n" +
		"  exchange admin ledger FIRM1 --from 2027-01-01 --to 2027-01-31",
	Parameters: append([]Parameter{{Key: "participant"},
		{Key: "currency", Flag: "currency", Usage: "only this currency"}}, pageParameters...),
	ReadOnly: true, Schema: "exchange.ledger-page/v1", NewAnswer: func() Answer { return new(LedgerPage) },
	Serve: serveLedger,
})

// LedgerPage is the answer with some rows of a participant's ledger.
type LedgerPage struct {
	Rows []LedgerEntry `json:"rows"`
	// More: there are older ones. Missing says which older ones this replica cannot know.
	More    bool   `json:"more"`
	Missing string `json:"missing,omitempty"`
}

// LedgerEntry is one change of a balance. The amounts are exact decimals.
type LedgerEntry struct {
	ID   string    `json:"id"`
	Time time.Time `json:"time"`
	Kind string    `json:"kind"`
	// Cancel: the row takes a trade back, or its fee.
	Cancel     bool   `json:"cancel,omitempty"`
	Currency   string `json:"currency"`
	Amount     string `json:"amount"`
	Balance    string `json:"balance"`
	TransferID string `json:"transfer_id,omitempty"`
	TradeID    uint64 `json:"trade_id,omitempty"`
}

func (a *LedgerPage) Print(out io.Writer) {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	if len(a.Rows) == 0 {
		fmt.Fprintln(w, "there are no rows")
	} else {
		fmt.Fprintln(w, "ID\tTIME\tKIND\tCURRENCY\tAMOUNT\tBALANCE\tREFERENCE")
	}
	for _, r := range a.Rows {
		reference := cmp.Or(r.TransferID, fmt.Sprint("trade ", r.TradeID))
		if r.Cancel {
			reference += ", cancelled"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", r.ID, r.Time.Format(time.RFC3339), r.Kind, r.Currency, r.Amount,
			r.Balance, reference)
	}
	w.Flush()
	if a.More {
		fmt.Fprintln(out, "there are older ones: add --after", a.Rows[len(a.Rows)-1].ID)
	}
	if a.Missing != "" {
		fmt.Fprintln(out, "warning:", a.Missing)
	}
}

func serveLedger(r Replica, request url.Values) (any, error) {
	q, err := pageQuery(request)
	if err != nil {
		return nil, err
	}
	q.Currency = request.Get("currency")
	limit := q.Limit - 1
	var unknown error
	err = r.Read(func(m *book.Market, _ bool) { _, unknown = holder(m, q.Participant) })
	if err = cmp.Or(err, unknown); err != nil {
		return nil, err
	}
	page, err := r.Ledger().List(reading(r), q)
	if err == nil && len(page.Rows) == 0 && q.Currency != "" && q.High == (ledger.ID{}) { // it may be mistyped
		err = r.Read(func(m *book.Market, _ bool) {
			number, _ := holder(m, q.Participant)
			unknown = knownCurrency(m, q.Currency, r.Config().Web.Quote, number)
		})
		err = cmp.Or(err, unknown)
	}
	a := &LedgerPage{Rows: []LedgerEntry{}, More: len(page.Rows) > limit, Missing: page.Missing}
	for _, row := range page.Rows[:min(len(page.Rows), limit)] {
		a.Rows = append(a.Rows, LedgerEntry{row.ID().String(), time.Unix(0, row.Time).UTC(),
			row.Kind.String(), row.Cancel, row.Currency, row.Amount.String(), row.Balance.String(), row.TransferID, row.Match})
	}
	return a, err
}
