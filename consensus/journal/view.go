package journal

import (
	"errors"
	"fmt"
)

// View gives read-only access to the journal of a stopped or running replica. It changes nothing,
// and does not lock the journal.
type View struct {
	files
	ended     End
	damage    *Damage
	execution Execution
}

// ErrNone means that a directory has no journal.
var ErrNone = errors.New("there is no journal")

// Inspect returns a View of the journal in a directory. If the replica is running, the view has the
// records that were appended until now. The error wraps ErrNone if there is no journal.
func Inspect(dir string, o Options) (*View, error) {
	o = o.withDefaults()
	v := &View{files: files{dir: dir, disk: o.Disk}}
	if err := v.load(); err != nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, err)
	}
	if v.newest == nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, ErrNone)
	}
	e, m, err := v.extentOnDisk()
	if err != nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, err)
	}
	defer m.Close(false)
	found, err := v.newest.scan(v.disk, e)
	if err != nil {
		return nil, fmt.Errorf("read the journal in %s: %w", dir, err)
	}
	v.position = found.end
	v.newestExtent = &e
	v.ended = found.ended(e)
	for _, d := range damages(v.newest, found.gaps) {
		if d.Last >= d.First && v.damage == nil {
			v.damage = d
		}
	}
	if e.until != noLimit {
		ring := newRing(m)
		v.tail = ring.records(v.position)
		v.execution = ring.execution()
	}
	return v, nil
}

// Ended returns how the last use of the journal ended. For a journal that is in use, it returns
// EndKilled, or EndLost on a host without shared memory.
func (v *View) Ended() End { return v.ended }

// Unbroken reports whether the journal is known to have every record that was appended.
func (v *View) Unbroken() bool { return v.ended != EndLost }

// Damage returns the damage that would make Open fail, or nil. Use Verify to find all damage.
func (v *View) Damage() *Damage { return v.damage }

// OmitLast hides the last entry from the view. It does not change the files.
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

// Read returns a reader of the records after the index.
func (v *View) Read(after uint64) (*Reader, error) { return v.read(after) }
