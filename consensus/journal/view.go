package journal

import (
	"errors"
	"fmt"
)

// View is a journal that is only read: of a replica that has stopped, or that runs. It changes
// nothing and keeps nobody from using the journal.
type View struct {
	files
	ended     End
	damage    *Damage
	execution Execution
}

// ErrNone says that a directory has no journal.
var ErrNone = errors.New("there is no journal")

// Inspect reads what the journal in a directory has. Of a running replica it is what was written
// until now. The error wraps ErrNone if there is no journal.
func Inspect(dir string, o Options) (*View, error) {
	o = o.withDefaults()
	v := &View{files: files{dir: dir, disk: o.Disk}}
	if err := v.load(); err != nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, err)
	}
	if v.newest == nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, ErrNone)
	}
	e, m, err := v.kept()
	if err != nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, err)
	}
	defer m.Close(false)
	found, err := v.newest.scan(v.disk, e)
	if err != nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, err)
	}
	v.position, v.newestExtent, v.ended = found.end, &e, found.ended(e)
	for _, d := range damages(v.newest, found.gaps) {
		if d.Last >= d.First && v.damage == nil {
			v.damage = d
		}
	}
	if e.until != noLimit {
		ring := newRing(m)
		v.tail, v.execution = ring.records(v.position), ring.execution()
	}
	return v, nil
}

// Ended says how the last use of the journal ended. A running one counts as killed.
func (v *View) Ended() End { return v.ended }

// Unbroken tells whether the journal has everything that was appended.
func (v *View) Unbroken() bool { return v.ended != EndLost }

// Damage is what keeps Open from opening the journal, or nil. Verify finds all damage.
func (v *View) Damage() *Damage { return v.damage }

// OmitLast lets the view end before its last entry. The files stay as they are.
func (v *View) OmitLast() error {
	if n := len(v.tail); n > 0 {
		v.tail = v.tail[:n-1]
		return nil
	}
	r, err := v.read(v.position.Index - 1)
	if err != nil {
		return err
	}
	defer r.Close()
	v.position = r.Position()
	return nil
}

// Read returns a reader of the records behind the index.
func (v *View) Read(after uint64) (*Reader, error) { return v.read(after) }
