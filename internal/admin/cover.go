package admin

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"exchange/book"
)

var requireCover = strict(Operation{
	Name: "require-cover", Short: "Require buying power for the orders of all participants",
	Long: `STATE is on or off. With on, every order is checked against its participant's buying power, over every
protocol, even before the first deposit. Exempt one with exchange admin participant change NAME --without-cover. Open
orders stay: cancel the unchecked ones with exchange admin cancel-orders. require_cover below [funds] in the
configuration does the same from the start.`,
	Example:    "  exchange admin require-cover on\n  exchange admin require-cover off --json",
	Parameters: []Parameter{{Key: "state", Usage: "on or off"}}, Prepare: checkCoverState, Recorded: true,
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
		fmt.Fprintln(out, "buying power is not required: a participant trades without a check until its first deposit")
		return
	}
	fmt.Fprintln(out, "buying power is required: the orders of a participant that is not pre-funded are refused")
	if len(a.WithoutCover) > 0 {
		fmt.Fprintf(out, "warning: exempt, or with open orders that were not checked for buying power: %s\n", someOf(a.WithoutCover))
	}
}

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
			case m.Behaviour() < book.IsolationBehaviour:
				return nil, tooOldFor(r, "this command", book.IsolationBehaviour)
			case !a.Required && r.Config().Funds.RequireCover:
				return nil, errors.New("the leader's file has funds.require_cover; remove it from all files, and restart the replicas first")
			}
			return book.CoverRule{Required: a.Required}, nil
		}})
	if err != nil {
		return nil, err
	}
	return a, r.Read(func(m *book.Market, _ bool) { a.WithoutCover = withoutCover(m) })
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
