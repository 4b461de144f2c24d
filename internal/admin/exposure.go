package admin

import (
	"cmp"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"text/tabwriter"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

var exposure = &Operation{
	Name: "exposure", Short: "Show a participant's pre-trade risk limits, their use, and its positions",
	Long: `A position is the participant's buys less its sells of the day. Values of all instruments are added without converting currencies.
To change the limits, use exchange admin participant change.`,
	Example:    "  exchange admin exposure FIRM1\n  exchange admin exposure FIRM1 --json",
	Parameters: []Parameter{{Key: "participant"}},
	ReadOnly:   true, Schema: "exchange.exposure/v1", NewAnswer: func() Answer { return new(Exposure) }, Serve: serveExposure,
}

// Exposure is the answer with a participant's use of its limits. Numbers are decimals.
type Exposure struct {
	Participant string     `json:"participant"`
	Limits      []LimitUse `json:"limits"`
	Positions   []Position `json:"positions"`
}

// LimitUse is a limit by its key in the configuration. An empty Limit is not set.
type LimitUse struct {
	Key   string `json:"key"`
	Limit string `json:"limit,omitempty"`
	Used  string `json:"used,omitempty"`
}

// Position is the day's buys less its sells in an instrument, and the open quantities.
type Position struct {
	Symbol   string `json:"symbol"`
	Net      string `json:"net"`
	OpenBuy  string `json:"open_buy"`
	OpenSell string `json:"open_sell"`
}

func (x *Exposure) Print(out io.Writer) {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	defer w.Flush()
	fmt.Fprintln(w, "LIMIT\tSET TO\tUSED")
	for _, l := range x.Limits {
		fmt.Fprintf(w, "%s\t%s\t%s\n", l.Key, cmp.Or(l.Limit, "-"), cmp.Or(l.Used, "-"))
	}
	if len(x.Positions) == 0 {
		fmt.Fprintf(w, "\n%s has no position and no open order\n", x.Participant)
		return
	}
	fmt.Fprintln(w, "\nSYMBOL\tPOSITION\tOPEN BUY\tOPEN SELL")
	for _, p := range x.Positions {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", p.Symbol, p.Net, p.OpenBuy, p.OpenSell)
	}
}

func serveExposure(r Replica, request url.Values) (any, error) {
	x, participant := &Exposure{Positions: []Position{}}, uint16(0)
	if err := readMarket(r, func(m *book.Market) (err error) {
		x.Participant, err = knownParticipant(m, request.Get("participant"))
		if err == nil {
			participant, _ = m.ParticipantByName(x.Participant)
			x.Limits = limitUses(m.Exposure(participant))
		}
		return err
	}); err != nil {
		return nil, err
	}
	return x, reading(r).Pieces((*book.Market).NumInstruments, func(m *book.Market, i int) {
		number := uint16(i + 1)
		if p := m.Position(participant, number); p != (book.Position{}) && m.Current(number) == number {
			t := termsOf(m, number)
			x.Positions = append(x.Positions, Position{t.Name, t.Quantity(p.Net), t.Quantity(p.Open[book.Buy]), t.Quantity(p.Open[book.Sell])})
		}
	})
}

func limitUses(x book.Exposure) []LimitUse {
	money := func(value int64) string { return fixedpoint.Format(value, book.MoneyDecimals, 2) }
	count := func(n int64) string { return strconv.FormatInt(n, 10) }
	use := func(key string, format func(int64) string, limit int64, used string) LimitUse {
		if limit == 0 {
			return LimitUse{Key: key, Used: used}
		}
		return LimitUse{key, format(limit), used}
	}
	return []LimitUse{
		use("max_open_orders", count, x.MaxOpenOrders, count(x.OpenOrders)),
		use("max_open_value", money, x.MaxOpenValue, money(x.OpenValue)),
		use("max_day_value", money, x.MaxDayValue, money(x.DayValue)),
		use("max_position", count, x.MaxPosition, ""),
		use("max_orders_per_second", count, x.MaxOrdersPerSecond, ""),
	}
}
