package fix

import (
	"sync"
	"sync/atomic"

	"exchange/book"
)

// Originals keeps the bodies of the latest ExecutionReports, so that a drop copy is made from the
// bytes of its original. The acceptors of one market may share it, from any goroutine. It changes
// no message: a copy whose original is not there is encoded like any report (FuzzDropCopy).
//
// The zero value is ready for use. It keeps nothing until the first drop copy is sent, and takes
// half a MiB from then on.
type Originals struct {
	kept atomic.Pointer[[keptOriginals]original]
}

const keptOriginals = 1 << 10

// original is the body of one report. A longer body is not kept.
type original struct {
	mu  sync.Mutex // only tried: to encode the report is quicker than to wait
	key originalKey
	// indicatorAt is where a copy has its CopyMsgIndicator (797).
	indicatorAt, length uint16
	body                [456]byte
}

// originalKey is all that a body depends on. The parts of the ExecID name the event, and its time
// tells two histories apart. Numbers of details and instruments, which are used again, are no part.
type originalKey struct {
	index, outSeq uint64
	time          int64
	version       *Version
	session       uint16
	precision     TimePrecision
}

const copyIndicator = "\x01797=Y"

// placeOf returns where the body of a report or of its original is kept; nil: it is not kept.
func (o *Originals) placeOf(ev *book.Event, ctx *EncodeContext) (*original, originalKey) {
	kept := o.kept.Load()
	if kept == nil {
		if ev.Flags&book.DropCopy != 0 {
			o.kept.CompareAndSwap(nil, new([keptOriginals]original))
		}
		return nil, originalKey{}
	}
	if ctx.PossDup || ev.Kind == book.Told { // a status report has no ExecID, and no copy
		return nil, originalKey{}
	}
	const spread = 633 // the golden section of keptOriginals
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

// appendCopy appends a drop copy, if its original is kept here.
func (o *original) appendCopy(dst []byte, key *originalKey, ev *book.Event, ctx *EncodeContext) (_ []byte, found bool) {
	if !o.mu.TryLock() {
		return dst, false
	}
	defer o.mu.Unlock()
	if o.key != *key {
		return dst, false
	}
	e := encoderOn(dst)
	header(&e, ctx, "8", ev.OutSeq, ev.Time, nil) // no routing field is meant for a drop-copy session
	b := append(e.buf, o.body[:o.indicatorAt]...)
	if !ctx.Version.old {
		b = append(b, copyIndicator...)
	}
	e.buf = append(b, o.body[o.indicatorAt:o.length]...)
	return e.finish(), true
}

// encodeLiveReport is encodeExecutionReport for a context with originals.
func encodeLiveReport(dst []byte, ev *book.Event, ctx *EncodeContext) []byte {
	place, key := ctx.originals.placeOf(ev, ctx)
	isCopy, d := ev.Flags&book.DropCopy != 0, ctx.details
	if place != nil && isCopy && d.copies {
		if b, found := place.appendCopy(dst, &key, ev, ctx); found {
			return b
		}
	}
	e := executionReport(dst, ev, ev, ctx)
	if place != nil && !isCopy {
		place.keep(&key, e.buf[d.bodyAt:], d.indicatorAt-d.bodyAt)
	}
	return d.finish(&e)
}
