package admin

import (
	"errors"
	"net/url"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/ledger"
	"exchange/internal/logon"
)

// oneMarket is a Replica that applies commands at once, unless it loses the lead with them.
type oneMarket struct {
	*book.Market
	cfg       config.Config
	role      logon.Role
	losesLead bool
	// recordsLeft is after how many records of an Editor the lead is lost; 0: never.
	recordsLeft int
	log         []book.Command
}

func emptyMarket(version byte) *oneMarket {
	r := &oneMarket{cfg: config.Default()}
	r.cfg.Limits.Orders, r.cfg.Limits.ClientIDs = 100, 100
	r.Market = book.InitialMarket(r.cfg.BookLimits())
	r.apply(book.Command{Kind: book.RaiseBehaviour, Code: version, ClientID: book.MakeClientID("DAY1")},
		book.Command{Kind: book.SystemEvent, Code: 'O'})
	return r
}

func openMarket() *oneMarket {
	r := emptyMarket(book.KnownBehaviour())
	r.apply(
		book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID("ABC"), Price: 100, Qty: 1},
		book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID("FIRM")},
		book.Command{Kind: book.AddSession, ClientID: book.MakeClientID("ANN>EXCHANGE"), OrigID: book.MakeClientID("FIRM"), Protocol: book.FIX},
		book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'},
	)
	return r
}

func (r *oneMarket) apply(commands ...book.Command) {
	for i := range commands {
		r.Apply(&commands[i], nil)
	}
}

func (r *oneMarket) Apply(c *book.Command, events []book.Event) []book.Event {
	r.log = append(r.log, *c)
	return r.Market.Apply(c, events)
}

func (r *oneMarket) Ledger() *ledger.Reader          { return ledger.NewReader(nil) }
func (r *oneMarket) Config() *config.Config          { return &r.cfg }
func (r *oneMarket) ConfirmClocks() (int64, error)   { return 0, nil }
func (r *oneMarket) Role() logon.Role                { return r.role }
func (r *oneMarket) ServedAs(session string) string  { return session }
func (r *oneMarket) HandOver(int) (*Handover, error) { return nil, ErrStopping }

func (r *oneMarket) Read(f func(*book.Market, bool)) error {
	f(r.Market, !r.losesLead)
	return nil
}

func (r *oneMarket) Propose(f func(*book.Market) ([]book.Command, error)) error {
	commands, err := f(r.Market)
	if err == nil && !r.losesLead {
		r.apply(commands...)
	}
	return err
}

func (r *oneMarket) NewRequest() uint64    { return r.Index() }
func (r *oneMarket) Edit() (Editor, error) { return r, nil }
func (r *oneMarket) Close()                {}

func (r *oneMarket) Look(f func(*book.Market)) error {
	f(r.Market)
	return nil
}

func (r *oneMarket) Decide(records []book.Record) (answers []book.Event, err error) {
	for _, record := range records {
		commands, err := r.AppendRecord(nil, record, 1)
		if err != nil {
			return nil, err
		}
		for _, c := range commands {
			for _, e := range r.Apply(&c, nil) {
				if e.Kind == book.RecordDone || e.Kind == book.RecordRefused {
					answers = append(answers, e)
				}
			}
		}
		r.recordsLeft--
		if r.recordsLeft == 0 {
			return nil, ErrUndecided
		}
	}
	return answers, nil
}

func serve(t *testing.T, r Replica, request string) error {
	t.Helper()
	name, query, _ := strings.Cut(request, "?")
	values, err := url.ParseQuery(query)
	if err != nil {
		t.Fatal(err)
	}
	_, err = At("/v1/"+name).Serve(r, values)
	return err
}

func TestWrongRequestsChangeNothing(t *testing.T) {
	r := openMarket()
	before := r.NextFeedSeq()
	for request, says := range map[string]string{
		"halt?symbol=ABD":      `unknown instrument "ABD": there are ABC`,
		"halt?symbol=":         `unknown instrument ""`,
		"halt?symbl=ABC":       "no such parameter",
		"end-day?dry_run=true": "no such parameter",
		"cancel-orders?operator=o&symbol=ABC&firm=FIRM":         "no such parameter",
		"cancel-orders?operator=o&symbol=ABC&participant=":      "participant is empty",
		"ledger?participant=FIRM&currency=UDS":                  `no listed instrument trades "UDS"`,
		"ledger?participant=FIRM&from=yesterday":                "give a time like",
		"transfers?from=2027-01-31&to=2027-01-30":               "to must be later",
		"transfers?after=7":                                     "give the id of a row",
		"block?participant=FIRM":                                "the operator's name is missing",
		"block?operator=a%0Ab":                                  "control characters",
		"unblock?operator=o":                                    `participant "" is not known`,
		"cancel-orders?operator=o":                              "name a participant, a session or a symbol",
		"new-day?session=DAY0":                                  "came before the current one",
		"new-day":                                               "new-day needs an id",
		"new-day?session=":                                      "new-day needs an id",
		"deposit?participant=FIRM&currency=USD&amount=1":        "the id is missing",
		"new-day?reset=perhaps":                                 "use true or false",
		"switchover?to=9":                                       "not a replica of this cluster",
		"block?operator=o&participant=ANN":                      "its participant is FIRM",
		"disconnect?operator=o&session=ANM":                     "did you mean ANN",
		"cancel-orders?operator=o&session=ANN&symbol=ABD":       "did you mean ABC",
		"cancel-orders?operator=o&session=ANN&participant=FIRM": "not both",
	} {
		err := serve(t, r, request)
		if err == nil || !strings.Contains(err.Error(), says) || r.NextFeedSeq() != before {
			t.Errorf("%s: %v, want %q; the feed has %d further messages", request, err, says, r.NextFeedSeq()-before)
		}
	}
	for _, a := range r.Actions(nil) {
		if !a.Refused {
			t.Errorf("on record: %+v", a)
		}
	}
}

// An operation that a deposed leader proposed is not reported as done.
func TestLostLeadIsNoSuccess(t *testing.T) {
	for request, says := range map[string]string{
		"halt?symbol=ABC": "not committed yet", "block?operator=o&participant=FIRM": "not known whether this was done",
	} {
		r := openMarket()
		r.losesLead = true
		if err := serve(t, r, request); err == nil || !strings.Contains(err.Error(), says) || errors.As(err, new(BadRequest)) {
			t.Errorf("%s: %v, want %q", request, err, says)
		}
		r.losesLead = false
		if err := serve(t, r, request); err != nil {
			t.Errorf("%s at a leader: %v", request, err)
		}
	}
}

func TestEveryRowIsComplete(t *testing.T) {
	for _, o := range Operations {
		if At(o.Path()) != o || o.Short == "" || o.Schema == "" || o.Serve == nil || o.NewAnswer == nil && o != Switchover ||
			!strings.Contains(o.Example, "exchange admin "+o.Name) {
			t.Errorf("%s: it needs a name of its own, Short, Example, Schema, NewAnswer and Serve", o.Name)
		}
	}
}
