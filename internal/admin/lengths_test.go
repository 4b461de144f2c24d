package admin

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"exchange/book"
)

func TestEachParameterHasALimit(t *testing.T) {
	tooLong := strings.Repeat("x", maxList+1)
	for _, o := range Operations {
		for _, p := range append([]Parameter{{Key: operatorKey}, {Key: tooLong}}, o.Parameters...) {
			err := o.CheckLengths(url.Values{p.Key: {tooLong}})
			if p.Key != FileKey && (err == nil || len(err.Error()) > 200 || !strings.Contains(err.Error(), "limit")) {
				t.Errorf("%s, parameter %.20s: %.300v", o.Name, p.Key, err)
			}
		}
		if len(o.Parameters) > maxParameters/2 {
			t.Errorf("%s has %d parameters; raise maxParameters", o.Name, len(o.Parameters))
		}
	}
	halt := At("/v1/halt")
	if halt.CheckLengths(url.Values{"symbol": make([]string, maxParameters+1)}) == nil {
		t.Error("the parameters are not counted")
	}
	if _, err := halt.ReadJSON([]byte(`{"symbol":[[[]]]}`)); err == nil {
		t.Error("an array of arrays is a symbol")
	}
	holidays := strings.Repeat("2027-01-01, ", 1000)
	if err := At("/v1/calendar/add").CheckLengths(url.Values{"holidays": {holidays}}); err != nil {
		t.Error(err)
	}
}

// meteredLoop counts the allocations of the callbacks that would run on a replica's loop.
type meteredLoop struct {
	*oneMarket
	count, bytes uint64
}

func (r *meteredLoop) meter(f func()) {
	count, bytes := allocated(1, func(int) { f() })
	r.count, r.bytes = r.count+count, r.bytes+bytes
}

func (r *meteredLoop) Edit() (Editor, error) { return r, nil }

func (r *meteredLoop) Look(f func(*book.Market)) error {
	r.meter(func() { f(r.Market) })
	return nil
}

func (r *meteredLoop) Read(f func(*book.Market, bool)) error {
	return r.Look(func(m *book.Market) { f(m, true) })
}

func (r *meteredLoop) Propose(f func(*book.Market) ([]book.Command, error)) error {
	return r.oneMarket.Propose(func(m *book.Market) (commands []book.Command, err error) {
		r.meter(func() { commands, err = f(m) })
		return commands, err
	})
}

// Each parameter of each operation gets the longest list of unknown names that it may have, and
// then a single name.
func TestALongTextIsNoMoreWorkForTheMatchingThread(t *testing.T) {
	market := largeMarket(t, 40)
	market.apply(book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'})
	known := url.Values{"participant": {"P0"}, "symbol": {"S0"}, "currency": {"USD"}, "amount": {"1"}, "name": {"P1"},
		"phase": {"call"}, TransferIDKey: {"id"}}
	for _, o := range Operations {
		for _, p := range o.Parameters {
			if p.Key == PasswordKey || p.Key == RequestIDKey || p.Key == FileKey {
				continue // They never reach the loop, or any text is valid.
			}
			onLoop := func(names int) *meteredLoop {
				r, request := &meteredLoop{oneMarket: market}, url.Values{operatorKey: {"ann"}}
				for key, value := range known {
					if o.Takes(key) {
						request[key] = value
					}
				}
				if o.Takes(PasswordKey) {
					request.Set("password_hash", "")
				}
				list := "SYM00000?"
				for n := 1; n < names; n++ {
					list += fmt.Sprintf(",SYM%05d", n)
				}
				request.Set(p.Key, list+" !")
				_, _ = o.Serve(r, request) // Nearly all are refused.
				return r
			}
			long, short := onLoop(maxValue/10), onLoop(1)
			// A run may also refill a pool of the standard library, which a collection has emptied.
			for range 2 {
				again := onLoop(maxValue / 10)
				long.count, long.bytes = min(long.count, again.count), min(long.bytes, again.bytes)
			}
			// Under the race detector, pools drop their buffers at random, so only the count holds.
			if long.count > short.count+50 || !raceDetector && long.bytes > short.bytes+16*maxValue {
				t.Errorf("%s, parameter %s: %d allocations with %d bytes for a list, %d with %d for a name", o.Name, p.Key,
					long.count, long.bytes, short.count, short.bytes)
			}
		}
	}
}

func TestASimilarNameIsNotSoughtOnTheMatchingThread(t *testing.T) {
	r := &meteredLoop{oneMarket: largeMarket(t, 400)}
	err := serve(t, r, "phase?symbol=S9960&phase=call")
	if err == nil || !strings.Contains(err.Error(), "did you mean") || r.count > uint64(r.NumInstruments())/10 {
		t.Errorf("%v, after %d allocations on the loop", err, r.count)
	}
}
