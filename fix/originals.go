package fix

import (
	"sync"
	"sync/atomic"
	"unsafe"

	"exchange/book"
	"exchange/internal/prefetch"
)

// Originals is a cache of the bodies of recent ExecutionReports. With it, a drop copy is built from
// the bytes of the original report and need not be encoded again. All acceptors of a market may
// share one Originals, from any goroutine. The cache never changes a message: if the original is
// not cached, the copy is encoded like any other report. FuzzDropCopy checks this.
//
// The zero value is ready for use. It caches nothing until the first drop copy is sent, and uses
// half a MiB from then on.
type Originals struct {
	kept atomic.Pointer[[keptOriginals]original]
}

const keptOriginals = 1 << 10

// original is one slot of the cache, with the body of one report. A body that does not fit is not
// cached.
type original struct {
	mu  sync.Mutex // taken only with TryLock, because encoding is faster than waiting
	key originalKey
	// indicatorAt is the offset in body at which a drop copy gets its CopyMsgIndicator (797).
	indicatorAt, length uint16
	body                [456]byte
}

// originalKey identifies a report's body. The fields index, session and outSeq are the parts of the
// ExecID, and identify the event. After the restore of a backup these parts can repeat, so the key
// also has the time. The key does not rely on the event's instrument number or details number,
// because those numbers are reused.
type originalKey struct {
	index, outSeq uint64
	time          int64
	version       *Version
	session       uint16
	precision     TimePrecision
}

const copyIndicator = "\x01797=Y"

// placeOf returns the cache slot and the key for a report, or for the original of a drop copy. The
// slot is nil if the cache is not to be used for this event.
func (o *Originals) placeOf(ev *book.Event, ctx *EncodeContext) (*original, originalKey) {
	kept := o.kept.Load()
	if kept == nil {
		if ev.Flags&book.DropCopy != 0 {
			o.kept.CompareAndSwap(nil, new([keptOriginals]original))
		}
		return nil, originalKey{}
	}
	if ctx.PossDup || ev.Kind == book.Told { // a status report has no unique ExecID and no drop copy
		return nil, originalKey{}
	}
	const spread = 633 // about keptOriginals divided by the golden ratio, to spread sessions evenly
	session, outSeq := ev.Source()
	return &kept[(outSeq+spread*uint64(session))%keptOriginals],
		originalKey{ev.Index, outSeq, ev.Time, ctx.Version, session, ctx.Precision}
}

func (o *original) keep(key *originalKey, body []byte, indicatorAt int) {
	if len(body) <= len(o.body) && o.mu.TryLock() {
		o.key, o.indicatorAt, o.length = *key, uint16(indicatorAt), uint16(copy(o.body[:], body))
		o.mu.Unlock()
	}
}

// appendCopy appends the whole drop copy for the event, if this slot has the original's body.
func (o *original) appendCopy(dst []byte, key *originalKey, ev *book.Event, ctx *EncodeContext) (_ []byte, found bool) {
	if !o.mu.TryLock() {
		return dst, false
	}
	defer o.mu.Unlock()
	if o.key != *key {
		return dst, false
	}
	e := encoderOn(dst)
	header(&e, ctx, "8", ev.OutSeq, ev.Time, nil) // a drop copy gets no routing fields
	b := append(e.buf, o.body[:o.indicatorAt]...)
	if !ctx.Version.isFIX42 {
		b = append(b, copyIndicator...)
	}
	e.buf = append(b, o.body[o.indicatorAt:o.length]...)
	return e.finish(), true
}

// encodeLiveReport appends an ExecutionReport, and uses the cache ctx.originals. It stores the body
// of an original report in the cache, and builds a drop copy from the cache if it can.
func encodeLiveReport(dst []byte, ev *book.Event, ctx *EncodeContext) []byte {
	place, key := ctx.originals.placeOf(ev, ctx)
	isCopy, d := ev.Flags&book.DropCopy != 0, ctx.details
	if place != nil && isCopy && d.copies {
		prefetch.Long(place, unsafe.Sizeof(*place)) // the slot of the session's next report
		if b, found := place.appendCopy(dst, &key, ev, ctx); found {
			return b
		}
	}
	if place != nil && !isCopy { // The slot arrives in the cache while the report is encoded.
		prefetch.Long(place, 0)
		prefetch.Short(place, 5*64)
	}
	e := executionReport(dst, ev, ev, ctx)
	if place != nil && !isCopy {
		place.keep(&key, e.buf[d.bodyAt:], d.indicatorAt-d.bodyAt)
	}
	return d.finish(&e)
}
