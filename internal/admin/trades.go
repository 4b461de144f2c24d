package admin

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"sort"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"exchange/book"
	"exchange/internal/failure"
	"exchange/internal/fixedpoint"
	"exchange/internal/reference"
)

// A trade is cancelled or corrected in these steps, with the sole right to propose records:
//
//  1. find the trade in the state, or else in the day's records (stored_trade.go);
//  2. check the request against it; a dry run ends here, and so does what lacks a needed yes;
//  3. put the request on record, and propose it.
//
// A request is on record only if the trade was not cancelled before. So the last line about a
// cancelled trade tells whether a request repeats the one that was carried out.

var (
	tradeParameters = []Parameter{
		{Key: "match", Usage: "the trade's match number: trade_id in exchange trades"},
		{Key: "dry_run", Flag: "dry-run", Bool: true, Usage: "show the trade, and change nothing"},
	}

	// CancelTrade cancels a trade of the day.
	CancelTrade = tradeOperation(Operation{
		Name: "trade cancel", Short: "Cancel a trade of the day",
		Long: `Cancels (busts) a trade. MATCH is the trade's match number, as in exchange admin trade list, or
trade_id in exchange trades. Both owners and their drop copies get a report, and statistics and positions are
corrected. Nothing returns to the book. The cancel cannot be undone; repeating it changes nothing. It needs --yes
only if it changes UNFUNDED in place of a party's balances, and then names the transfers that may have to follow.`,
		Example: "  exchange admin trade cancel 4711 --dry-run\n  exchange admin trade cancel 4711",
		Parameters: append([]Parameter{yesFor("a cancel that changes UNFUNDED in place of a party's balances")},
			tradeParameters...),
	})

	// CorrectTrade gives a trade another price or a lower quantity.
	CorrectTrade = tradeOperation(Operation{
		Name: "trade correct", Short: "Give a trade of the day another price or a lower quantity",
		Long: `The trade is cancelled, and a trade of the same two orders follows under a new match number. That one
can be cancelled or corrected again. Repeating the command changes nothing. It needs --yes if the price
is more than 10 % from the trade's, or if it changes UNFUNDED in place of a party's balances. A price beyond the limit
that either order had at the trade is refused.`,
		Example: "  exchange admin trade correct 4711 --price 9.99\n  exchange admin trade correct 4711 --qty 50 --dry-run",
		Parameters: append([]Parameter{{Key: "price", Flag: "price", Usage: "the corrected price"},
			{Key: "qty", Flag: "qty", Usage: "the corrected quantity, at most the original one"},
			yesFor("a price that is far from the trade's, or a change of UNFUNDED in place of a party's balances")},
			tradeParameters...),
	})

	listTrades = &Operation{
		Name: "trade list", Short: "List the newest trades, with their match numbers",
		Long:       fmt.Sprintf("Lists the newest %d trades of the day. exchange trades exports all.", tradesListed),
		Example:    "  exchange admin trade list\n  exchange admin trade list --symbol ABC --json",
		Parameters: []Parameter{{Key: "symbol", Flag: "symbol", Usage: "only trades in this instrument"}},
		ReadOnly:   true, Schema: "exchange.day-trades/v1", NewAnswer: func() Answer { return new(Trades) }, Serve: serveTrades,
	}
)

// Trade is a trade of the day. Buyer and Seller are participants.
type Trade struct {
	Match     uint64 `json:"match"`
	Time      int64  `json:"time_ns"`
	Symbol    string `json:"symbol"`
	Price     string `json:"price"`
	Qty       string `json:"qty"`
	Buyer     string `json:"buyer"`
	Seller    string `json:"seller"`
	Cancelled bool   `json:"cancelled"`
	// BuyAccount and SellAccount are the accounts that FIX and REST orders had in the trade.
	BuyAccount  string `json:"buy_account,omitempty"`
	SellAccount string `json:"sell_account,omitempty"`
	// AccountsUnknown says that an account may be missing, because it has left memory.
	AccountsUnknown bool `json:"accounts_unknown,omitempty"`
}

// parties names the buyer and the seller, with their accounts.
func (t *Trade) parties() (buyer, seller string) {
	name := func(participant, account string) string {
		switch {
		case account != "":
			return fmt.Sprintf("%s for %q", participant, account)
		case t.AccountsUnknown:
			return participant + " for ?"
		}
		return participant
	}
	return name(t.Buyer, t.BuyAccount), name(t.Seller, t.SellAccount)
}

func describeTrade(m *book.Market, t *book.Trade) *Trade {
	terms := termsOf(m, t.Instrument)
	owner := func(side book.Side) string { return m.Participant(m.Session(t.Sessions[side]).Participant) }
	buyAccount, knowsBuy := m.TradeAccount(t, book.Buy)
	sellAccount, knowsSell := m.TradeAccount(t, book.Sell)
	return &Trade{t.Match, t.Time, terms.Name, terms.Price(t.Price * terms.Tick), terms.Quantity(t.Qty * terms.Lot),
		owner(book.Buy), owner(book.Sell), t.Cancelled, buyAccount, sellAccount, !knowsBuy || !knowsSell}
}

// Trades is the answer with the newest trades, the oldest first.
type Trades struct {
	Trades []*Trade `json:"trades"`
}

func (all *Trades) Print(out io.Writer) {
	if len(all.Trades) == 0 {
		fmt.Fprintln(out, "there are no trades")
		return
	}
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	fmt.Fprintln(w, "MATCH\tTIME (UTC)\tSYMBOL\tQTY\tPRICE\tBUYER\tSELLER\tCANCELLED")
	for _, t := range all.Trades {
		buyer, seller := t.parties()
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%s\t%s\t%v\n", t.Match, time.Unix(0, t.Time).UTC().Format("15:04:05.000"),
			t.Symbol, t.Qty, t.Price, buyer, seller, t.Cancelled)
	}
	w.Flush()
}

const (
	tradesListed = 100
	// tradesPerLook is how many trades are read while orders wait.
	tradesPerLook = 1024
)

// newestTrades gives the kept trades to a function, the newest first, until it returns false.
func newestTrades(look reference.Look, give func(*book.Market, *book.Trade) bool) (err error) {
	var piece []book.Trade
	for before, more := ^uint64(0), true; more && err == nil; {
		err = look(func(m *book.Market) {
			before = afterLastTrade(m, min(before, m.LastMatch()+1))
			from := before - min(before, tradesPerLook)
			piece, _ = m.TradesFrom(piece[:0], from, tradesPerLook)
			for i := len(piece) - 1; i >= 0 && more; i-- {
				more = piece[i].Match >= before || give(m, &piece[i])
			}
			piece, _ = m.TradesFrom(piece[:0], 0, 1)
			before, more = from, more && len(piece) > 0 && piece[0].Match < from
		})
	}
	return err
}

// afterLastTrade passes over unused match numbers below one, of which a takeover leaves billions.
func afterLastTrade(m *book.Market, before uint64) uint64 {
	var next []book.Trade
	return uint64(sort.Search(int(before), func(from int) bool {
		next, _ = m.TradesFrom(next[:0], uint64(from), 1)
		return len(next) == 0 || next[0].Match >= before
	}))
}

func serveTrades(r Replica, request url.Values) (any, error) {
	all, instrument := &Trades{Trades: []*Trade{}}, uint16(0)
	if err := readMarket(r, func(m *book.Market) (err error) {
		if request.Has("symbol") {
			instrument, err = knownInstrument(m, request.Get("symbol"))
		}
		return err
	}); err != nil {
		return nil, err
	}
	err := newestTrades(reading(r), func(m *book.Market, t *book.Trade) bool {
		if instrument == 0 || m.Current(t.Instrument) == instrument {
			all.Trades = append(all.Trades, describeTrade(m, t))
		}
		return len(all.Trades) < tradesListed
	})
	slices.Reverse(all.Trades)
	return all, err
}

// TradeChange is the answer to a cancel or a correction.
type TradeChange struct {
	// Trade is nil in the answer to a repeated request, if the state no longer has the trade.
	Trade *Trade `json:"trade,omitempty"`
	// NewMatch is the match number of a correction's trade.
	NewMatch uint64 `json:"new_match,omitempty"`
	DryRun   bool   `json:"dry_run"`
	// Repeated: an earlier request has done this.
	Repeated bool   `json:"repeated"`
	Text     string `json:"text"`
	// Doubt says why the request needs a yes: it may be a typing error, or transfers must follow.
	Doubt string `json:"doubt,omitempty"`
}

func (a *TradeChange) Print(out io.Writer) { fmt.Fprintln(out, a.Text) }

// tradeEdit is a cancel or a correction under way.
type tradeEdit struct {
	*edit
	// price and qty are as the operator wrote them; empty: as in the trade.
	price, qty string
	record     book.TradeCancel
	trade      book.Trade // Match 0: it has not been found
	result     TradeChange
	// stored is nil unless the trade was read from the day's records.
	stored *tradeSearch
	// ordersForgotten is true if the state has the trade, but not the accounts of both its orders.
	// warning says that the records could not supply them either.
	ordersForgotten bool
	warning         string
	// transfers says which transfers must follow, or is empty.
	transfers string
}

func tradeOperation(o Operation) *Operation {
	o.Recorded, o.Repeatable, o.Schema = true, true, "exchange.trade-change/v1"
	o.NewAnswer = func() Answer { return new(TradeChange) }
	o.Prepare = func(request url.Values) error {
		_, err := readTradeEdit(&o, request)
		return err
	}
	o.Serve = func(r Replica, request url.Values) (any, error) {
		e, err := readTradeEdit(&o, request)
		if err != nil {
			return nil, BadRequest{err}
		}
		e.line, err = newLine(r, request, o.Name, e.subject())
		if err != nil {
			return nil, err
		}
		e.editor, err = r.Edit()
		if err != nil {
			return nil, err
		}
		defer e.editor.Close()
		err = e.run()
		if err != nil && !e.dryRun && !errors.Is(err, ErrUndecided) && !errors.Is(err, ErrStopping) {
			err = e.refused(err)
		}
		return &e.result, err
	}
	return &o
}

func readTradeEdit(o *Operation, request url.Values) (_ *tradeEdit, err error) {
	e := &tradeEdit{price: request.Get("price"), qty: request.Get("qty")}
	e.edit, err = readOptions(o, request)
	if err != nil {
		return nil, err
	}
	e.record.Match, err = strconv.ParseUint(request.Get("match"), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%q is not a match number; exchange admin trade list shows them", request.Get("match"))
	}
	if o.Takes("price") && e.price+e.qty == "" {
		return nil, errors.New("no correction was given; use --price, --qty or both")
	}
	for key, text := range map[string]*string{"price": &e.price, "qty": &e.qty} {
		if _, status := fixedpoint.Parse([]byte(*text), 0); request.Has(key) &&
			(status == fixedpoint.Malformed || strings.Trim(*text, "0.") == "" || (*text)[0] == '-') {
			return nil, fmt.Errorf("%s %q: write a decimal above 0; to cancel the trade, use exchange admin trade cancel", key, *text)
		}
		if strings.Contains(*text, ".") { // equal requests have equal lines
			*text = strings.TrimSuffix(strings.TrimRight(*text, "0"), ".")
		}
	}
	return e, nil
}

func (e *tradeEdit) subject() string {
	text := fmt.Sprint(e.record.Match)
	if e.price != "" {
		text += " price " + e.price
	}
	if e.qty != "" {
		text += " qty " + e.qty
	}
	return text
}

// refusal is a Reason of the book as an error.
type refusal book.Reason

func (r refusal) Error() string {
	return book.Reason(r).String() + map[book.Reason]string{
		book.UnknownTrade:       "; exchange admin trade list shows the newest ones",
		book.QuantityOutOfRange: "; a correction cannot raise the quantity",
		book.TradeOfOldRevision: "; it can be cancelled, but not corrected",
		book.MarketClosed:       "; the day has ended, and its trades are final",
		book.TradeNotKept:       "; the instrument trades faster than its records are read: halt it, and try again",
		book.BeyondOrderLimit: "; no order is filled beyond its limit at the trade, its budget or its funds: " +
			"cancel the trade instead",
		book.BelowMinValue: "; cancel the trade instead",
		book.NotCovered: "; its funds were ended, or began after the trade, so the money would not be backed by " +
			"deposits: settle with exchange admin transfer instead",
	}[book.Reason(r)]
}

func (e *tradeEdit) run() error {
	err := e.check()
	if err == refusal(book.TradeNotKept) {
		if err = e.readStored(); err == nil {
			err = e.check()
		}
	} else if err == nil && (e.ordersForgotten || e.result.Trade.AccountsUnknown) {
		err = e.readAccounts()
	}
	switch {
	case err == refusal(book.TradeCancelledAlready):
		err = e.repeat()
	case err == nil && e.dryRun:
		e.result.DryRun, e.result.Text = true, "dry run: "+e.describe("would be")
		if e.result.Doubt != "" {
			e.result.Text += "; that needs --yes, because " + e.result.Doubt
		}
	case err == nil && e.result.Doubt != "" && !e.yes:
		return failure.NeedsYes(e.result.Doubt)
	case err == nil:
		err = e.propose()
	}
	if err != nil {
		return fmt.Errorf("trade %d: %w", e.record.Match, err)
	}
	if e.transfers != "" && !e.result.DryRun {
		e.result.Text += "; " + e.transfers
	}
	return nil
}

// check takes step 2, and step 1 for a trade in the state.
func (e *tradeEdit) check() (err error) {
	lost := e.editor.Look(func(m *book.Market) {
		if kept, _ := m.TradesFrom(nil, e.record.Match, 1); len(kept) > 0 && kept[0].Match == e.record.Match {
			e.trade = kept[0]
			e.ordersForgotten = !m.RemembersOrders(&e.trade)
		}
		if e.trade.Match != 0 {
			e.result.Trade = describeTrade(m, &e.trade)
			if e.stored != nil {
				e.stored.setAccounts(e.result.Trade)
			}
			if err = e.readCorrection(m); err == nil && e.stored != nil {
				e.record.StoredTrade = e.stored.record(m, &e.record)
			}
		}
		why := m.Preview(e.record).Reason
		if err == nil && (why == book.NoReason || why == book.TradeCancelledAlready) {
			e.transfers = transfersAfter(m, e.record)
		}
		if why == book.FundsGone && err == nil {
			payee := cmp.Or(e.trade.Fees.Payee, e.record.Payee)
			err = fmt.Errorf("%w; %s", refusal(why), explainFundsGone(m, &e.trade, payee))
		} else if why != book.NoReason && err == nil {
			err = refusal(why)
		} else if err == nil {
			doubts := []string{e.doubt(m.Instrument(e.trade.Instrument).Tick), e.transfers}
			e.result.Doubt = strings.Join(slices.DeleteFunc(doubts, func(d string) bool { return d == "" }), ", and ")
		}
	})
	return cmp.Or(lost, err)
}

// readCorrection puts the new price and quantity into the record, in the instrument's units.
func (e *tradeEdit) readCorrection(m *book.Market) error {
	t := termsOf(m, e.trade.Instrument)
	for _, field := range []struct {
		key, text, step string
		places          int
		units           *int64
	}{
		{"price", e.price, "tick " + t.Price(t.Tick), t.Decimals.Price(), &e.record.Price},
		{"qty", e.qty, "lot " + t.Quantity(t.Lot), t.Decimals.Quantity(), &e.record.Qty},
	} {
		switch units, status := fixedpoint.Parse([]byte(field.text), field.places); {
		case field.text == "":
		case status == fixedpoint.Inexact:
			return fmt.Errorf("%s %s is not a multiple of the %s", field.key, field.text, field.step)
		case status != fixedpoint.Exact:
			return fmt.Errorf("%s %s is too large", field.key, field.text)
		default:
			*field.units = units
		}
	}
	if price, qty := e.trade.Price*t.Tick, e.trade.Qty*t.Lot; e.corrects() && cmp.Or(e.record.Price, price) == price && cmp.Or(e.record.Qty, qty) == qty {
		return errors.New("it has this price and quantity already")
	}
	return nil
}

func (e *tradeEdit) corrects() bool { return e.price+e.qty != "" }

// describe says what is done to the trade.
func (e *tradeEdit) describe(is string) string {
	t := e.result.Trade
	buyer, seller := t.parties()
	text := fmt.Sprintf("trade %d (%s %s at %s, %s buys from %s) %s ", t.Match, t.Qty, t.Symbol, t.Price, buyer, seller, is)
	if !e.corrects() {
		return text + "cancelled" + e.warning
	}
	text += fmt.Sprintf("corrected to %s at %s", cmp.Or(e.qty, t.Qty), cmp.Or(e.price, t.Price))
	if e.result.NewMatch != 0 {
		text += fmt.Sprintf(", as trade %d", e.result.NewMatch)
	}
	return text + e.warning
}

// propose takes step 3.
func (e *tradeEdit) propose() error {
	if err := e.begin(); err != nil {
		return fmt.Errorf("%w: %w", ErrUndecided, err)
	}
	events, err := e.editor.Decide([]book.Record{e.record})
	if err == nil && events[0].Kind == book.RecordRefused {
		err = refusal(events[0].Reason)
	}
	if err == nil {
		err = e.done()
	}
	if err == nil {
		e.complete(e.result.Text, 0)
	}
	return err
}

// done completes the answer of a trade that has been found.
func (e *tradeEdit) done() (err error) {
	if e.corrects() {
		err = newestTrades(e.editor.Look, func(m *book.Market, t *book.Trade) bool {
			terms := termsOf(m, t.Instrument)
			if t.Match > e.trade.Match && t.Code == book.Correction && t.OrderIDs == e.trade.OrderIDs &&
				t.Price == cmp.Or(e.record.Price/terms.Tick, e.trade.Price) && t.Qty == cmp.Or(e.record.Qty/terms.Lot, e.trade.Qty) {
				e.result.NewMatch = t.Match
			}
			return e.result.NewMatch == 0 && t.Match > e.trade.Match
		})
	}
	e.result.Trade.Cancelled, e.result.Text = true, e.describe("is")
	return err
}

// repeat answers a request about a trade that is cancelled already. If the leader of the first
// request has died before its line had a result, the line gets one.
func (e *tradeEdit) repeat() error {
	var actions []book.Action
	if err := e.Read(func(m *book.Market, _ bool) { actions = m.Actions(nil) }); err != nil {
		return err
	}
	slices.Reverse(actions)
	i := slices.IndexFunc(actions, func(a book.Action) bool {
		match, _, _ := strings.Cut(a.Subject, " ")
		return strings.HasPrefix(a.Verb, "trade ") && match == fmt.Sprint(e.record.Match) && !a.Refused
	})
	if i < 0 {
		return refusal(book.TradeCancelledAlready)
	}
	first := &actions[i]
	if first.Subject != e.note.Subject {
		return fmt.Errorf("%s has changed it already, and that is final: %s", first.Operator.Text(),
			cmp.Or(first.Result, first.Verb+" "+first.Subject))
	}
	e.result.Repeated, e.result.Text = true, cmp.Or(first.Result, first.Verb+" "+first.Subject+" is done")
	if e.trade.Match != 0 {
		if err := e.done(); err != nil {
			return err
		}
	}
	if !first.Done && !e.dryRun {
		e.request, e.note.Operator = first.Request, first.Operator.Text()
		e.complete(e.result.Text, 0)
	}
	e.result.Text += "; an earlier request has done that"
	return nil
}
