package connect

import (
	"errors"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/ouch"
)

// runAndBid runs a program that enters one order, and ends when that order is accepted. It returns
// how many fills the program has got.
func runAndBid(t *testing.T, v *venue, o Options, id int) (fills int, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			w := v.accept()
			w.serveSocket(c)
			w.left = true
			for range 3 {
				w.serve(func(n int) int { return n })
			}
		}
	})
	defer serving.Wait()
	defer l.Close()
	o.Addresses, o.Silence = []string{l.Addr().String()}, time.Minute
	now := time.Unix(0, v.now)
	o.Clock = func() time.Time { return now }
	accepted := make(chan int, 8)
	await := func(want int) {
		for <-accepted != want {
		}
	}
	if v.plan.protocol == book.OUCH {
		o.OnReport = func(_ *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) {
			if r.Type == ouch.Executed {
				fills++
			} else if r.Type == ouch.Accepted {
				accepted <- int(r.UserRefNum)
			}
		}
		s, err := OUCH(t.Context(), o)
		if err != nil {
			return 0, err
		}
		await(int(ouchBid(t, s)))
		s.Close()
		return fills, nil
	}
	o.Sender, o.Target = "OWN", "EX"
	o.OnReceived = func(_ *fix.Initiator, m *fix.Received, _ int64) {
		if m.ExecType == 'F' && !m.Duplicate {
			fills++
		} else if m.ExecType == '0' {
			accepted <- int(m.ClOrdID[0] - '0')
		}
	}
	s, err := FIX(t.Context(), o)
	if err != nil {
		return 0, err
	}
	s.Do(func(i *fix.Initiator, now int64) { bid(i, now, id) })
	await(id)
	s.Close()
	return fills, nil
}

func TestNoReportIsSkippedUnlessTheProgramAsks(t *testing.T) {
	for _, protocol := range []book.Protocol{book.FIX, book.OUCH} {
		for name, c := range map[string]struct {
			o     Options
			fills int
			err   error
		}{
			"no choice":          {Options{}, 0, errUsed},
			"a lost state file":  {Options{StateFile: filepath.Join(t.TempDir(), "lost")}, 0, errUsed},
			"it asks for all":    {Options{Number: 1}, 1, nil},
			"it asks to skip":    {Options{AdoptNumbers: true}, 0, nil},
			"Number comes first": {Options{Number: 1, AdoptNumbers: true}, 1, nil},
		} {
			v := newVenue(&plan{protocol: protocol})
			v.newDay(0) // The System Events of earlier days are no use of the account.
			if _, err := runAndBid(t, v, Options{}, 1); err != nil {
				t.Fatalf("%v, the first run: %v", protocol, err)
			}
			v.sell(1)
			fills, err := runAndBid(t, v, c.o, 2)
			if fills != c.fills || !errors.Is(err, c.err) {
				t.Errorf("%v, %s: %d fills, %v", protocol, name, fills, err)
			}
			if _, again := runAndBid(t, v, c.o, 3); c.err != nil && !errors.Is(again, c.err) {
				t.Errorf("%v, %s: the next run ends with %v", protocol, name, again)
			}
		}
	}
}

func TestAResetGivesAProgramWithoutAStateItsMissedFills(t *testing.T) {
	for _, protocol := range []book.Protocol{book.FIX, book.OUCH} {
		v := newVenue(&plan{protocol: protocol})
		if _, err := runAndBid(t, v, Options{}, 1); err != nil {
			t.Fatal(err)
		}
		v.sell(1)
		v.newDay(book.ResetNumbers)
		if fills, err := runAndBid(t, v, Options{}, 2); fills != 1 || err != nil {
			t.Errorf("%v: %d fills, %v", protocol, fills, err)
		}
	}
}
