package admin

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/listing"
)

// printed returns what a request prints, or its error.
func printed(t *testing.T, r Replica, request string) string {
	t.Helper()
	name, query, _ := strings.Cut(request, "?")
	values, err := url.ParseQuery(strings.ReplaceAll(query, "%", "%25"))
	if err != nil {
		t.Fatal(err)
	}
	answer, err := At("/v1/"+name).Serve(r, values)
	if err != nil {
		return err.Error()
	}
	if action, is := answer.(Action); is {
		answer = &action
	}
	var out strings.Builder
	answer.(Answer).Print(&out)
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestAnOperatorMovesMoneyAndSetsFees(t *testing.T) {
	r := openMarket()
	for _, step := range [][2]string{
		{"participant/add?name=HOUSE", "HOUSE"},
		{"deposit?participant=HOUSE&currency=USD&amount=100&transfer_id=a", "HOUSE has 100 USD"},
		{"transfer?from=HOUSE&to=FIRM&currency=USD&amount=101&transfer_id=b", "HOUSE has 100 USD available"},
		{"transfer?from=HOUSE&to=HOUSE&currency=USD&amount=1&transfer_id=b", "two different participants"},
		{"transfer?from=HOUSE&to=FIRM&currency=USD&amount=101&transfer_id=b&dry_run=true", "HOUSE has 100 USD available"},
		{"transfer?from=HOUSE&to=FIRM&currency=USD&amount=7&transfer_id=b&dry_run=true",
			"HOUSE would have 93 USD, of which 93 would be available FIRM would have 7 USD"},
		{"deposit?participant=HOUSE&currency=USD&amount=0.5&transfer_id=b&dry_run=true", "would have 100.5 USD"},
		{"deposit?participant=HOUSE&currency=USD&amount=100&transfer_id=a&dry_run=true", "not again (id a) HOUSE has 100 USD"},
		{"deposit?participant=HOUSE&currency=USD&amount=1&transfer_id=b&dry_run=perhaps", "dry_run: "},
		{"transfer?from=HOUSE&to=FIRM&currency=USD&amount=30&transfer_id=b", "FIRM has 30 USD"},
		{"transfer?from=HOUSE&to=FIRM&currency=USD&amount=30&transfer_id=b", "and not again (id b) HOUSE has 70 USD"},
		{"transfers", "b transfer"},
		{"instrument/change?symbol=ABC&taker_fee=0.25%", "name the participant that gets the fees"},
		{"instrument/change?symbol=ABC&taker_fee=0.25&fees_to=HOUSE", "like '0.25%'"},
		{"instrument/change?symbol=ABC&taker_fee=11%&fees_to=HOUSE", "-10% to 10%"},
		{"instrument/change?symbol=ABC&maker_fee=0.1%&taker_fee=0.25%&fees_to=HOUSE", "0.25%"},
		{"participant/change?name=FIRM&maker_fee=-0.02%", "-0.02%"},
		{"participant/remove?name=HOUSE&yes=true", "fees"},
		{"instrument/add?symbol=ADA-BNB&tick=0.0001", "needs both base and quote"},
		{"instrument/add?symbol=SHIB-USD&tick=0.00000001&lot=1000", "largest order 4294967295000"},
		{"instrument/add?symbol=BTC-IDR&base=BTC&quote=IDR&tick=1000&lot=0.0001", "highest price 2000000000000"},
	} {
		if got := printed(t, r, step[0]); !strings.Contains(got, step[1]) {
			t.Errorf("%s: %s; want %q", step[0], got, step[1])
		}
	}
	if got := fmt.Sprint(book.AccountsOf(r.Market).Rates(1, 1)); got != "{-200 2500}" {
		t.Errorf("FIRM pays %s", got)
	}
}

func TestARefusedTradeCancelNamesWhoGotTheFees(t *testing.T) {
	r := openMarket()
	printed(t, r, "participant/add?name=HOUSE")
	printed(t, r, "instrument/change?symbol=ABC&taker_fee=1%&fees_to=HOUSE")
	printed(t, r, "deposit?participant=FIRM&currency=USD&amount=1000&transfer_id=a")
	printed(t, r, "deposit?participant=FIRM&currency=ABC&amount=10&transfer_id=b")
	r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30, Protocol: book.FIX})
	for n, side := range []book.Side{book.Sell, book.Buy} {
		r.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: r.Session(1).Epoch, InSeq: uint64(n + 2),
			Instrument: 1, Side: side, Type: book.Limit, Price: 1000, Qty: 10, ClientID: book.ClientID{byte('a' + n)}})
	}
	printed(t, r, "withdraw?participant=HOUSE&currency=USD&amount=0.75&transfer_id=c")
	const want = "FIRM (buyer) 10 ABC and 999 USD, FIRM (seller) 999 USD, HOUSE (got the fees) 0.25 USD"
	if got := printed(t, r, "trade/cancel?match=1"); !strings.Contains(got, want) {
		t.Errorf("%s; want %q", got, want)
	}
}

func TestAWrongOptionSaysWhatToWrite(t *testing.T) {
	r := openMarket()
	for request, want := range map[string]string{
		"participant/remove?name=FIRM&yes=sure": `"yes": "sure" is not allowed; use true or false`,
		"participant/add?name=NEW&dry_run=":     `"dry_run": "" is not allowed; use true or false`,
		"apply?" + LimitKey + "=all":            `"all" is not a whole number`,
	} {
		if got := printed(t, r, request); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %s; want %s", request, got, want)
		}
	}
}

// expectAnswers checks that each request prints a text.
func expectAnswers(t *testing.T, r Replica, steps [][2]string) {
	t.Helper()
	for _, step := range steps {
		if got := printed(t, r, step[0]); !strings.Contains(got, step[1]) {
			t.Errorf("%s: %s; want %q", step[0], got, step[1])
		}
	}
}

// An instrument that an older release has listed keeps its coarse fee unit.
func TestAListingGetsTheFeeUnitOfItsQuote(t *testing.T) {
	for old, unit := range map[bool]string{true: "0.0001", false: "0.00000001"} {
		r := emptyMarket(book.NewestVersion)
		if old {
			terms, _ := listing.NewSet("USD", nil).Resolve(listing.Spec{Symbol: "ETH-BTC", Tick: "0.0001", MinValue: "0.01"})
			parts, _ := r.AppendRecord(nil, book.InstrumentChange{Op: book.OpPut, InstrumentSpec: terms.InstrumentSpec}, 0)
			r.apply(parts...)
		} else {
			expectAnswers(t, r, [][2]string{
				{"instrument/add?symbol=ETH-BTC&tick=0.0001&min_value=0.01", "fee unit " + unit + " "}})
		}
		expectAnswers(t, r, [][2]string{
			{"participant/add?name=HOUSE", "1 change made"},
			{"instrument/add?symbol=ETH-USDT&tick=0.0001", "fee unit 0.0001 "},
		})
		said := printed(t, r, "instrument/change?symbol=ETH-BTC&tick=0.001&taker_fee=0.1%&fees_to=HOUSE")
		if strings.Contains(said, "rounded up to 0.0001") != old {
			t.Errorf("old listing %v: %s", old, said)
		}
		number, _ := r.InstrumentBySymbol("ETH-BTC")
		if terms := termsOf(r.Market, number); terms.FeeUnit() != unit || terms.Spec().MinValue != "0.01" {
			t.Errorf("old listing %v: the fee unit is %s in %+v", old, terms.FeeUnit(), terms.Spec())
		}
	}
}
