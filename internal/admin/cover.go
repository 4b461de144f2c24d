package admin

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/listing"
)

var requireCover = strict(Operation{
	Name: "require-cover", Short: "Require buying power even in currencies without a deposit",
	Long: `Orders always need buying power where a currency is kept in balances, which it is from its first deposit on.
STATE is on or off. With on, they need it in all other instruments too, and open orders without it are cancelled. With
off, they need it only in those currencies again. Exempt a participant with exchange admin participant change NAME
--without-cover. require_cover below [funds] in the configuration turns it on from the start.`,
	Example:    "  exchange admin require-cover on\n  exchange admin require-cover off --json",
	Parameters: []Parameter{{Key: "state", Usage: "on or off"}, yesFor("that orders without buying power end")},
	Prepare:    checkCoverState, Recorded: true,
	Repeatable: true,
	Schema:     "exchange.cover/v1", NewAnswer: func() Answer { return new(Cover) }, Serve: serveRequireCover,
})

// Cover is the answer to require-cover.
type Cover struct {
	Required bool `json:"required"`
	// WithoutCover names the participants that can enter orders without cover, or have such orders.
	WithoutCover []string `json:"without_cover"`
}

func (a *Cover) Print(out io.Writer) {
	if !a.Required {
		fmt.Fprintln(out, "buying power is required only where a currency is kept in balances; "+exemptionStep)
		return
	}
	fmt.Fprintln(out, "buying power is required: the orders of a participant that is not pre-funded are refused")
	if len(a.WithoutCover) > 0 {
		fmt.Fprintf(out, "exempt, or with open orders that were not checked: %s\n", someOf(a.WithoutCover))
	}
}

const exemptionStep = "to let a participant trade on credit, run exchange admin participant change NAME --without-cover"

func checkCoverState(request url.Values) error {
	if state := request.Get("state"); state != "on" && state != "off" {
		return fmt.Errorf("state %q; choose on or off", state)
	}
	return nil
}

func serveRequireCover(r Replica, request url.Values) (any, error) {
	if err := checkCoverState(request); err != nil {
		return nil, BadRequest{err}
	}
	a := &Cover{Required: request.Get("state") == "on"}
	err := enact(r, "require-cover", request, &enactment{subject: request.Get("state"), result: "done",
		record: func(m *book.Market) (book.Record, error) {
			switch {
			case !a.Required && keepsAllCurrencies(m):
				return nil, errors.New("buying power stays required, because the currencies of all instruments are " +
					"kept in balances; " + exemptionStep)
			case !a.Required && r.Config().Funds.RequireCover:
				return nil, errors.New("the leader's file has funds.require_cover; remove it from all files, and restart the replicas first")
			}
			rule, why := book.CoverRule{Required: a.Required}, ""
			if n := m.Preview(rule).Orders; n > 0 {
				why = fmt.Sprintf("%s of participants without a deposit would end (%s)", orders(int64(n)), exemptionStep)
			}
			return rule, confirmed(request, why)
		}})
	if err != nil {
		return nil, err
	}
	return a, r.Read(func(m *book.Market, _ bool) { a.WithoutCover = withoutCover(m) })
}

// keepsAllCurrencies reports whether instruments are listed, and all of them need cover even
// without require-cover.
func keepsAllCurrencies(m *book.Market) (keeps bool) {
	for number := 1; number <= m.NumInstruments(); number++ {
		if current := m.Current(uint16(number)); !m.InstrumentEntry(current).Retired {
			if !book.AccountsOf(m).KeepsCurrencyOf(current) {
				return false
			}
			keeps = true
		}
	}
	return keeps
}

// checkFirstDeposit refuses a transfer by which an instrument would begin to move balances in
// currencies that are only a guess. A file may list such an instrument in a market without funds.
func checkFirstDeposit(m *book.Market, t book.Transfer) error {
	for _, number := range book.AccountsOf(m).NewlyKept(t) {
		in := m.InstrumentEntry(number)
		err := listing.Of(in.InstrumentSpec).Guess(cmp.Or(m.MarketCurrency(), t.MarketCurrency))
		if err != nil && !in.Retired {
			return fmt.Errorf("%s cannot be kept in balances yet: %w; remove that instrument, and add it again with "+
				"these flags", t.Currency, err)
		}
	}
	return nil
}

// withoutCover names the participants that can enter orders without cover, or have such orders.
func withoutCover(m *book.Market) []string {
	names := []string{}
	for number := uint16(1); int(number) <= m.NumParticipants(); number++ {
		if book.AccountsOf(m).TradesWithoutCover(number) {
			names = append(names, m.Participant(number))
		}
	}
	slices.Sort(names)
	return names
}

// someOf lists the first of some names.
func someOf(names []string) string {
	const shown = 20
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}
