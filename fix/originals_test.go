package fix

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"exchange/book"
)

// changingDetails is a Directory that returns the same details for every look-up, and counts
// the look-ups. The test changes these details between reports.
type changingDetails struct {
	*floor
	details book.Details
	asked   int
}

func (d *changingDetails) Details(uint32) (book.Details, bool) {
	d.asked++
	return d.details, true
}

func (d *changingDetails) TradeLogAfter() uint64 { return 0 }

var someFields = []string{"1=mine\x01", "453=1\x02448=a\x02452=3\x01", "50=desk\x01", "54=5\x01", "58=text\x01", "1028=Y\x01",
	"5001=echoed\x01", "526=" + strings.Repeat("x", 250) + "\x01"}

// compareDropCopies encodes random reports and their drop copies with and without the cache
// Originals, and checks that the bytes are equal. To provoke false hits in the cache, different
// reports get the same session number, sequence number and index into the table of details. It
// returns how many copies were built from the cache.
func compareDropCopies(t *testing.T, originals *Originals, seed uint64, reports int) (made int) {
	random, source := rand.New(rand.NewPCG(seed, 0)), &changingDetails{floor: newFloor()}
	session := func(dropCopy bool) (with, without *EncodeContext) {
		cfg := SessionConfig{Sender: "T", Target: "ISLD", DropCopy: dropCopy,
			Version: []*Version{FIX42, FIX44, FIX50SP2}[(seed+random.Uint64N(8)/7)%3], Precision: TimePrecision(random.IntN(8) / 7)}
		if random.IntN(8) == 0 {
			cfg.EchoTags = []int{5001}
		}
		again := random.IntN(16) == 0
		both := []Acceptor{{session: cfg, dir: source, cfg: AcceptorConfig{Originals: originals}}, {session: cfg, dir: source}}
		return both[0].context(storyStart, again), both[1].context(storyStart, again)
	}
	compare := func(ev *book.Event, dropCopy bool) (fromOriginal bool) {
		with, without := session(dropCopy)
		source.asked = 0
		got := EncodeEvent([]byte("before"), ev, with)
		fromOriginal = source.asked == 0
		if want := EncodeEvent([]byte("before"), ev, without); !bytes.Equal(got, want) {
			t.Errorf("%+v gives\n%s, want\n%s", ev, Readable(got), Readable(want))
		}
		return fromOriginal
	}
	kinds := []book.EventKind{book.Accepted, book.Rejected, book.Filled, book.Cancelled, book.Reduced, book.Replaced,
		book.Triggered, book.TradeCancelled}
	for i := 0; i < reports && !t.Failed(); i++ {
		ev := sampleFill()
		ev.Kind, ev.Reason, ev.Resting = kinds[random.IntN(len(kinds))], book.Reason(random.IntN(2)*random.IntN(30)), i%2 == 0
		ev.Session, ev.OutSeq, ev.Index = uint16(1+random.IntN(2)), 1+random.Uint64N(2), 1+random.Uint64N(2)
		ev.Time += int64(seed<<24) + int64(i) // as after a restore, reports with equal numbers differ in time
		ev.Cum, ev.Flags, ev.Conditions = random.Int64N(2)*40, uint8(random.Uint32())&^book.DropCopy, book.Conditions(random.IntN(16))
		ev.SetDetails(1)
		source.details = book.Details{MinQty: random.Int64N(2), SelfTrade: book.SelfTrade(random.IntN(3))}
		for _, field := range someFields {
			if random.IntN(3) == 0 {
				source.details.Fields += field
			}
		}
		if random.IntN(8) != 0 { // sometimes skip the original report, as if another replica had sent it
			compare(ev, false)
		}
		ev.Seconds, ev.InSeq, ev.Flags = ev.Session, ev.OutSeq, book.DropCopy|ev.Flags&book.Amended
		ev.Session, ev.OutSeq = 3, uint64(1+i)
		if compare(ev, true) {
			made++
		}
	}
	return made
}

func TestDropCopiesFromOriginalsAreTheSame(t *testing.T) {
	const reports = 1500
	for seed := range uint64(3) {
		if made := compareDropCopies(t, new(Originals), seed, reports); made < reports/8 || made > reports*7/8 {
			t.Errorf("%d of %d copies were made from their originals", made, reports)
		}
	}
}

func TestOriginalsAreSharedByGoroutines(t *testing.T) {
	var originals Originals
	var all sync.WaitGroup
	for seed := range uint64(4) {
		all.Go(func() { compareDropCopies(t, &originals, seed, 300) })
	}
	all.Wait()
}

func FuzzDropCopy(f *testing.F) {
	f.Add(uint64(0))
	f.Fuzz(func(t *testing.T, seed uint64) { compareDropCopies(t, new(Originals), seed, 50) })
}
