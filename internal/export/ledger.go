package export

import (
	"context"
	"io"
	"maps"
	"slices"
	"strconv"

	"exchange/book"
	"exchange/internal/export/table"
	"exchange/internal/ledger"
)

// openingKind is the kind of a row that changes nothing, and has the balance with which a day or a
// selection begins.
const openingKind = "opening"

// posting is a row of the table of the ledger. Its Kind is 0 if it is an opening balance.
type posting struct {
	ledger.Row
	feedSession, symbol string
}

func (p *posting) units() book.Decimals { return 0 }

func (p *posting) kind() string {
	if p.Kind == 0 {
		return openingKind
	}
	return p.Kind.String()
}

func (p *posting) id() string {
	if p.Kind == 0 {
		return ""
	}
	return p.ID().String()
}

// reference returns the id of the transfer, or that of the trade.
func (p *posting) reference() string {
	if p.Match != 0 {
		return strconv.FormatUint(p.Match, 10)
	}
	return p.TransferID
}

var postingColumns = []column[posting]{
	// The time of the command in the log.
	{"time", table.Time, func(p *posting) table.Value { return table.Number(p.Time) }},
	// The trading day, such as `DAY0000002`.
	{"feed_session", table.Name, func(p *posting) table.Value { return table.String(p.feedSession) }},
	// The row's id, such as `912044-2`. It is the same at every replica, on the bridge and over
	// REST. An opening row has no id.
	{"id", table.Text, func(p *posting) table.Value { return table.String(p.id()) }},
	// The participant whose balance changed.
	{"participant", table.Name, func(p *posting) table.Value { return table.String(p.Owner) }},
	// The currency of that balance.
	{"currency", table.Name, func(p *posting) table.Value { return table.String(p.Currency) }},
	// The change, with its sign. It is 0 in an opening row.
	{"amount", table.Amount, func(p *posting) table.Value { return table.Decimal(p.Amount.String()) }},
	// The balance after the change. A negative balance is a debt.
	{"balance", table.Amount, func(p *posting) table.Value { return table.Decimal(p.Balance.String()) }},
	// The cause: `deposit`, `withdrawal`, `transfer`, `trade`, `fee`, `trade cancel` or `opening`.
	// A fee that a trade cancel refunds is a `fee` row with the opposite sign.
	{"kind", table.Name, func(p *posting) table.Value { return table.String(p.kind()) }},
	// The id of the deposit, withdrawal or transfer, or the `trade_id`.
	{"reference", table.Text, func(p *posting) table.Value { return table.String(p.reference()) }},
	// The instrument of a trade, a fee or a trade cancel.
	{"symbol", table.Name, func(p *posting) table.Value { return table.String(p.symbol) }},
	// The participant's own order in a trade, a fee or a trade cancel.
	{"order_id", table.Integer, func(p *posting) table.Value { return id(p.OrderID) }},
	// The other participant of a transfer, unless that is `UNFUNDED`. The other side of a trade is
	// not named.
	{"counterparty", table.Name, func(p *posting) table.Value { return table.String(p.Other) }},
}

// postings gives each selected row of a command to f, which must not keep it. The opening balances
// come first if a day begins, or if opens says so.
func (s *step) postings(opens bool, f func(*posting) error) error {
	begins := slices.IndexFunc(s.Events, func(e book.Event) bool {
		return e.Kind == book.SystemEventOccurred && e.Code == book.StartOfMessages && e.FeedSeq != 0
	})
	s.at = max(begins, 0)
	if (opens || begins >= 0) && s.selection.Symbol == "" {
		if err := s.openingBalances(f); err != nil {
			return err
		}
	}
	for at, row := range ledger.RowsOf(s.Market, s.Events) {
		p := posting{Row: ledger.Named(s.Market, row), feedSession: s.feedSession}
		s.at = at
		if row.Instrument != 0 {
			p.symbol = s.instrument(row.Instrument).Symbol
		}
		if !s.selectsOwner(p.Owner, row.Participant) || s.selection.Symbol != "" && s.selection.Symbol != p.symbol {
			continue
		}
		if err := f(&p); err != nil {
			return err
		}
	}
	return nil
}

// openingBalances gives f the balances before the step's rows that are not 0.
func (s *step) openingBalances(f func(*posting) error) error {
	m := s.Market
	balances := make([]map[string]book.Amount, m.NumParticipants()+1)
	for number := range balances {
		balances[number] = map[string]book.Amount{}
		for _, b := range m.Balances(uint16(number)) {
			balances[number][b.Currency] = b.Total
		}
	}
	for _, row := range ledger.RowsOf(m, s.Events) {
		balances[row.Participant][row.Currency] = balances[row.Participant][row.Currency].Sub(row.Amount)
	}
	for number, of := range balances {
		p := posting{Row: ledger.Row{Owner: m.Participant(uint16(number))}, feedSession: s.feedSession}
		for _, currency := range slices.Sorted(maps.Keys(of)) {
			p.Time, p.Currency, p.Balance = m.Time(), currency, of[currency]
			if p.Balance == (book.Amount{}) ||
				!s.selectsOwner(p.Owner, uint16(number)) {
				continue
			}
			if err := f(&p); err != nil {
				return err
			}
		}
	}
	return nil
}

// Ledger describes a table of the ledger.
type Ledger struct {
	// Kinds counts the rows by their column kind.
	Kinds map[string]int64 `json:"kinds"`
	// Currencies has the exact sum of the column amount for each currency.
	Currencies map[string]string `json:"currencies"`
	Coverage
}

// Rows is how many rows the table has.
func (l *Ledger) Rows() (rows int64) {
	for _, n := range l.Kinds {
		rows += n
	}
	return rows
}

// WriteLedger is WriteTrades for the changes of balances. The selection, each day, and what follows
// a gap or a restore begin with the opening balances, unless one symbol is selected. So do the
// commands with which the market's time returns into the selection after it was set back.
func (q *Query) WriteLedger(ctx context.Context, format table.Format, out io.Writer) (*Ledger, error) {
	w, err := newRowWriter(format, out, postingColumns, (*posting).units)
	if err != nil {
		return nil, err
	}
	l, sums := &Ledger{Kinds: map[string]int64{}, Currencies: map[string]string{}}, map[string]book.Amount{}
	write := func(p *posting) error {
		l.Kinds[p.kind()]++
		sums[p.Currency] = sums[p.Currency].Add(p.Amount)
		return w.write(p)
	}
	var market *book.Market
	var session string
	l.Coverage, _, err = q.replay(ctx, func(s *step) error {
		opens := s.Market != market || s.feedSession != session || s.resumes
		market, session = s.Market, s.feedSession
		return s.postings(opens, write)
	})
	if err != nil {
		return nil, err
	}
	for currency, sum := range sums {
		l.Currencies[currency] = sum.String()
	}
	return l, w.close()
}
