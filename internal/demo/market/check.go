package market

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/cli/spelling"
	"exchange/internal/fixedpoint"
	"exchange/internal/listing"
	"exchange/internal/logon"
	"exchange/internal/play"
)

// The bounds of a file. Each flow, trader and counterparty has a connection.
const (
	maxFirms   = 1000
	maxClients = 200
	maxActions = 1000
)

// hostKeys are the keys of a replica's configuration that the demo sets itself.
var hostKeys = []string{"cluster", "id", "dir", "join", "provider", "durability", "members", "replication", "gateway",
	"access", "journal", "timing", "limits", "pprof"}

// check validates the demo's tables, and fills in what follows from them.
func (f *File) check() error {
	for _, key := range hostKeys {
		if f.sections[key] {
			return fmt.Errorf("%s: the demo and its flags set it; remove it, or begin with `exchange admin export`", key)
		}
	}
	if len(f.reference.Instruments) == 0 {
		return errors.New("it lists no [[instruments]]; `exchange demo sample sandbox` prints a file to begin with")
	}
	listed, used := listing.NewSet(f.reference.Web.Quote, nil), map[string]string{}
	all := map[string]listing.Terms{}
	for _, in := range f.reference.Instruments {
		terms, err := listed.Resolve(in.Spec)
		if err != nil {
			return err
		}
		all[in.Symbol] = terms
	}
	find := func(table, symbol string) (instrument, error) {
		terms, known := all[symbol]
		if !known {
			return instrument{}, fmt.Errorf("symbol %q is not among the [[instruments]]%s",
				symbol, spelling.Hint(symbol, slices.Sorted(maps.Keys(all))))
		}
		if other := used[symbol]; other != "" && table == "counterparties" {
			return instrument{}, fmt.Errorf("%s is in [[%s]] already; give a counterparty an instrument of its own",
				symbol, other)
		}
		used[symbol] = table
		return instrumentOf(terms, f.reference.Web.Quote), nil
	}
	err := cmp.Or(
		each("firms", f.Firms, (*Firm).check),
		each("flows", f.Flows, func(flow *Flow) error { return flow.check(f.Dir, find) }),
		each("flows", f.Flows, f.sizeBackstop),
		each("traders", f.Traders, func(t *Traders) error { return t.check(find) }),
		each("counterparties", f.Counterparties, func(c *Counterparty) error {
			in, err := find("counterparties", c.Symbol)
			c.Instrument = in.Instrument
			return err
		}),
		each("actions", f.Actions, (*Action).check))
	if err != nil {
		return err
	}
	clients := len(f.Flows) + len(f.Counterparties)
	for _, t := range f.Traders {
		clients += *t.Count
	}
	if clients > maxClients || len(f.Actions) > maxActions {
		return fmt.Errorf("a demo has at most %d flows, traders and counterparties together, and %d actions",
			maxClients, maxActions)
	}
	f.tables = f.Firms
	return cmp.Or(f.checkCurrencies(), f.expandFirms())
}

// each checks the tables of a list, and names the first wrong one.
func each[T any](list string, tables []T, check func(*T) error) error {
	for i := range tables {
		if err := check(&tables[i]); err != nil {
			return fmt.Errorf("[[%s]] number %d: %w", list, i+1, err)
		}
	}
	return nil
}

// instrument is a listed instrument, and the price in units at which made-up orders begin.
type instrument struct {
	play.Instrument
	price     int64
	productID string
}

type finder func(table, symbol string) (instrument, error)

func instrumentOf(t listing.Terms, currency string) instrument {
	usual, _ := fixedpoint.Parse([]byte("100"), t.Decimals.Price())
	price := cmp.Or(t.ReferencePrice, min(max(usual, 100*t.Tick), 1_000_000*t.Tick))
	in := play.Instrument{Symbol: t.Name, FeedSymbol: t.OnFeed(), Decimals: t.Decimals, Tick: t.Tick, Lot: t.Lot}
	return instrument{in, max(price/t.Tick, 1) * t.Tick, t.ProductID(currency)}
}

// firmName is also a CompID and the name of a handout's file.
var firmName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,19}$`)

func (firm *Firm) check() error {
	switch {
	case !firmName.MatchString(firm.Name):
		return fmt.Errorf("name %q: use 1 to 20 letters, digits and _ . -", firm.Name)
	case firm.Count != nil && (*firm.Count < 1 || *firm.Count > maxFirms):
		return fmt.Errorf("count %d: use 1 to %d, or remove the table for no firm", *firm.Count, maxFirms)
	case firm.Password != "" && logon.CheckOUCHPassword(firm.Password) != nil:
		return fmt.Errorf("%w, because OUCH uses it too", logon.CheckOUCHPassword(firm.Password))
	}
	for currency, written := range firm.Funds {
		amount, err := book.ParseAmount(Text(written))
		if err != nil {
			return fmt.Errorf("funds: %s = %v: write an amount above 0 (%w)", currency, written, err)
		}
		if amount == (book.Amount{}) {
			return fmt.Errorf("funds: %s = %v: write an amount above 0", currency, written)
		}
	}
	return nil
}

// Text returns a value that a file may write as a number or as a text.
func Text(value any) string {
	if number, is := value.(float64); is {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

func (flow *Flow) check(dir string, find finder) (err error) {
	flow.instrument, err = find("flows", flow.Symbol)
	if err != nil {
		return err
	}
	flow.Pace = 1
	if flow.Speed != nil {
		flow.Pace, err = play.ParseSpeed(Text(flow.Speed))
		if err != nil {
			return err
		}
	}
	if flow.File == "" {
		if flow.Recorded+flow.From != "" || flow.Loop || flow.Pace == play.Max {
			return errors.New("recorded, from, loop and the speed max need a file: generated flow has no end")
		}
		return nil
	}
	if flow.From != "" {
		flow.start, err = play.ParseTime(flow.From)
		if err != nil {
			return fmt.Errorf("from: %w", err)
		}
	}
	if !filepath.IsAbs(flow.File) {
		flow.File = filepath.Join(dir, flow.File)
	}
	opened, err := flow.Open(0, nil)
	if err == nil {
		opened.Close()
	}
	return err
}

// Open begins the flow. Generated flows with different seeds differ.
func (flow *Flow) Open(seed uint64, notice func(string)) (*play.Flow, error) {
	if flow.File == "" {
		return play.GenerateWithBackstops(flow.instrument.Instrument, flow.instrument.price, seed, flow.backstop), nil
	}
	file := play.File{Path: flow.File, Instruments: []play.Instrument{flow.instrument.Instrument}, From: flow.start,
		Notice: notice}
	if flow.Recorded != "" {
		file.Recorded = []string{flow.Recorded}
	}
	return play.Open(file)
}

func (t *Traders) check(find finder) error {
	t.Count = cmp.Or(t.Count, new(2))
	if *t.Count < 1 || *t.Count > maxClients || len(t.Symbols) == 0 {
		return fmt.Errorf("it needs a list of symbols, and a count from 1 to %d", maxClients)
	}
	for _, symbol := range t.Symbols {
		in, err := find("traders", symbol)
		if err != nil {
			return err
		}
		t.instruments = append(t.instruments, in)
	}
	return nil
}

// word matches a word of a command line, which may have parts in quotation marks.
var (
	word   = regexp.MustCompile(`(?:[^\s'"]|'[^']*'|"[^"]*")+`)
	quoted = regexp.MustCompile(`'([^']*)'|"([^"]*)"`)
)

func (a *Action) check() (err error) {
	a.byClock = strings.Contains(a.At, ":")
	if a.byClock {
		a.after, err = play.ParseTime(a.At)
	} else {
		a.after, err = time.ParseDuration(a.At)
	}
	for _, w := range word.FindAllString(a.Admin, -1) {
		a.Words = append(a.Words, quoted.ReplaceAllString(w, "$1$2"))
	}
	switch {
	case err != nil || a.after < 0:
		return fmt.Errorf("at %q: write the time since the start, like '90s' or '5m', or a time of day, like '14:30'", a.At)
	case (len(a.Words) == 0) == (a.Leader == ""):
		return errors.New("it needs either admin, like 'halt ABC', or leader")
	case strings.TrimSpace(word.ReplaceAllString(a.Admin, "")) != "":
		return fmt.Errorf("admin %q: a quotation mark is not closed", a.Admin)
	case a.Leader != "" && a.Leader != Kill && a.Leader != Stall:
		return fmt.Errorf("leader %q: write '%s' or '%s'", a.Leader, Kill, Stall)
	case (a.Leader == Stall) != (a.For != 0) || a.For < 0 || a.For > 0 && a.For.D() < time.Millisecond:
		return errors.New("leader = 'stall', and only that, needs its length, like for = '2s'")
	}
	return nil
}
