package records

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"exchange/internal/planted"
)

const (
	oneDay = 24 * time.Hour
	// warnAhead is how long before its removal for age a day is named in a warning.
	warnAhead = 3 * oneDay
	// leastWarned is how long that warning stands at least, also if the replica was stopped for
	// weeks, its clock has jumped, or Days was lowered.
	leastWarned = oneDay
	// warnPercent is how full the room may be without a warning.
	warnPercent = 80
	// startGrace is for how long after a start the records may stay larger than MaxBytes, so that
	// an operator can take back a wrong setting.
	startGrace = time.Hour
	// leastRoom is the size up to which records stay on a full disk: they would free nothing.
	leastRoom = 16 << 20

	whyMaxBytes = "records.max_bytes"
)

// Status describes the records of a replica.
type Status struct {
	KeepDays int       `json:"keep_days"`
	Days     int       `json:"days"` // folders
	Oldest   time.Time `json:"oldest,omitzero"`
	Bytes    int64     `json:"bytes"`
	// RoomBytes is how large they may be: by the setting, or by the free space of the disk.
	RoomBytes int64 `json:"room_bytes"`
	// NextRemoval is when the oldest day is removed for its age; zero: no day has ended.
	NextRemoval time.Time `json:"next_removal,omitzero"`
	// Expiring says that a day is soon removed for its age, NearlyFull the same for space.
	Expiring   bool `json:"expiring"`
	NearlyFull bool `json:"nearly_full"`
	// DiskShort says that the disk is so full that lists are refused, or that a day may be lost.
	DiskShort bool `json:"disk_short,omitempty"`
	// LedgerLoss is set if the market has funds, and a day is soon removed for either reason.
	LedgerLoss *LedgerLoss `json:"ledger_loss,omitempty"`
	// Gaps counts the places at which this replica lacks entries, or has damaged ones.
	Gaps int `json:"gaps"`
	// Failing says that entries cannot be filed, or days not be removed.
	Failing bool `json:"failing"`
	// Removed counts the parts that were removed since the replica's start.
	Removed  uint64   `json:"removed"`
	Warnings []string `json:"warnings,omitempty"`
}

// String says in a line what is kept.
func (s *Status) String() string {
	return fmt.Sprintf("each day is kept for %d days; %s of %s are used", s.KeepDays, Size(s.Bytes), Size(s.RoomBytes))
}

// Removal describes a part that is removed.
type Removal struct {
	Session     string
	Folder      string
	First, Last uint64
	Bytes       int64
	Why         string
}

// review is one look at the records.
type review struct {
	*Keeper
	now     time.Time
	parts   []*part
	room    int64
	limit   string // the setting that gives the room
	removed uint64
	// diskFull says that the disk leaves the records only leastRoom.
	diskFull bool
}

// Trim warns of days that will be removed, and then removes those that are due. The newest part is
// never removed. Call it every few seconds.
func (k *Keeper) Trim() {
	r := &review{Keeper: k, now: k.o.Now(), room: k.o.MaxBytes}
	var err error
	if _, missing := os.Stat(k.dir()); missing == nil {
		err = k.locked(r.trim)
	}
	r.publish(err)
}

func (r *review) trim() (err error) {
	r.parts, err = findParts(r.dir())
	if err != nil {
		return err
	}
	old, _ := filepath.Glob(filepath.Join(r.dir(), "*", "*"+oldSuffix)) // of a removal that was interrupted
	for _, dir := range old {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	err = errors.Join(err, r.filing(nil).cutMoved(), r.trimStatements())
	allowed, onDisk := r.findRoom()
	err = errors.Join(err, r.noteWarned())
	r.publish(err)
	for len(r.parts) > 0 && r.parts[0] != newest(r.parts) {
		p, why := r.parts[0], whyMaxBytes
		if !r.now.Before(r.removalOf(p)) {
			why = fmt.Sprintf("records.days = %d", r.o.Days)
		} else if bytesOf(r.parts) <= allowed {
			break
		}
		if failed := r.remove(p, why); failed != nil {
			return errors.Join(err, failed)
		}
	}
	return errors.Join(err, r.freeDisk(onDisk))
}

// findRoom returns how large the records may be at present, by Policy.MaxBytes and by the disk.
func (r *review) findRoom() (allowed, onDisk int64) {
	used := bytesOf(r.parts)
	r.mu.Lock()
	if r.started.IsZero() {
		r.started, r.startBytes = r.now, used
	}
	allowed = r.o.MaxBytes
	if r.now.Sub(r.started) < startGrace {
		allowed = max(allowed, r.startBytes)
	}
	r.mu.Unlock()
	r.limit = whyMaxBytes
	onDisk = max(used+r.o.Free()-r.o.KeepFree, leastRoom)
	if onDisk < r.room {
		r.room, r.limit, r.diskFull = onDisk, whyDiskShort, onDisk == leastRoom
	}
	return allowed, onDisk
}

// expiry is when a part is Days old. The parts of a day that has ended expire together.
func (r *review) expiry(p *part) time.Time {
	until, open := p.Until, newest(r.parts)
	for _, other := range r.parts {
		if other.day() == p.day() && (open == nil || open.day() != p.day()) && other.Until.After(until) {
			until = other.Until
		}
	}
	if i := slices.Index(r.parts, p) + 1; p.unreadable != nil && i < len(r.parts) && r.parts[i].Began.After(until) {
		until = r.parts[i].Began // the times of its files are only a guess
	}
	return until.Add(time.Duration(r.o.Days) * oneDay)
}

func (r *review) expiring(p *part) bool {
	return p != newest(r.parts) && !r.now.Before(r.expiry(p).Add(-warnAhead))
}

// removalOf is when a part is removed for its age.
func (r *review) removalOf(p *part) time.Time {
	warned := cmp.Or(p.Warned, r.now)
	if p.unreadable != nil {
		r.mu.Lock()
		warned = r.started
		r.mu.Unlock()
	}
	return slices.MaxFunc([]time.Time{r.expiry(p), warned.Add(leastWarned)}, time.Time.Compare)
}

// noteWarned stores since when the warning about each part stands.
func (r *review) noteWarned() (err error) {
	for _, p := range r.parts {
		if expiring := r.expiring(p); p.unreadable == nil && expiring == p.Warned.IsZero() {
			p.Warned = (time.Time{})
			if expiring {
				p.Warned = r.now.UTC()
			}
			err = errors.Join(err, p.writeNote())
		}
	}
	return err
}

// remove lists a part as removed before it goes, so that a crash leaves no gap. A full disk may
// take the list only afterwards.
func (r *review) remove(p *part, why string) error {
	left := gone{stretch: p.stretch, When: r.now.UTC(), Why: why}
	if p.unreadable != nil {
		left.Last = p.reach()
	}
	unlisted := noteGone(r.dir(), left)
	if err := removePart(p); err != nil {
		return err
	}
	r.o.Removed(Removal{p.name(), p.dir, p.First, p.Last, p.bytes, why})
	r.parts = slices.DeleteFunc(r.parts, func(other *part) bool { return other == p })
	r.removed++
	if unlisted != nil {
		return noteGone(r.dir(), left)
	}
	return nil
}

// publish makes the Status, and passes new warnings on.
func (r *review) publish(failed error) {
	s := Status{KeepDays: r.o.Days, Bytes: bytesOf(r.parts), RoomBytes: r.room}
	var topics []string
	warn := func(topic, format string, values ...any) {
		topics, s.Warnings = append(topics, topic), append(s.Warnings, fmt.Sprintf(format, values...))
	}
	r.describeParts(&s, warn)
	r.warnOfDisk(&s, warn)
	s.NearlyFull = r.nearlyFull()
	if s.NearlyFull && r.diskFull {
		warn("space", "the journal's disk has less free than records.keep_free_bytes (%s), so the records get only %s; beyond that the oldest "+
			"are removed, first those of day %s: free the disk, or lower that setting", Size(r.o.KeepFree), Size(r.room), r.parts[0].name())
	} else if s.NearlyFull {
		warn("space", "the daily records take %s of the %s that %s allows; beyond that the oldest are removed, first those of day %s: "+
			"move days elsewhere (exchange records move -c FILE --to DIR), or give them more room", Size(s.Bytes), Size(r.room), r.limit, r.parts[0].name())
	}
	r.warnOfLedger(&s, warn)
	r.mu.Lock()
	s.Gaps = len(r.gaps.shown)
	for _, g := range r.gaps.shown[:min(s.Gaps, maxNamed)] {
		warn(fmt.Sprint("gap at ", g.First), "the daily records have a gap: %s", g)
	}
	if err := errors.Join(r.failure, failed); err != nil {
		s.Failing = true
		warn("failure", "the daily records cannot be updated: %v; check the journal's disk. Its entries stay in the "+
			"journal while the disk has room", err)
	}
	s.Removed, r.removed = r.status.Removed+r.removed, 0
	r.status = s
	said := map[string]time.Time{}
	var news []string
	for i, topic := range topics {
		said[topic] = r.said[topic]
		if r.now.Sub(said[topic]) >= oneDay {
			said[topic], news = r.now, append(news, s.Warnings[i])
		}
	}
	r.said = said
	r.mu.Unlock()
	for _, warning := range news {
		r.o.Warn(warning)
	}
}

// nearlyFull tells whether parts may soon be removed for space. Records grow in steps of a whole
// snapshot interval, and a removal frees a whole part. So a fixed share of the room is not enough:
// the warning also stands while one more day like the largest would not fit.
func (r *review) nearlyFull() bool {
	used := bytesOf(r.parts)
	days, open := map[string]int64{}, newest(r.parts)
	for _, p := range r.parts {
		if open != nil && p.day() != open.day() {
			days[p.day()] += p.bytes
			if used+days[p.day()] > r.room || r.diskFull {
				return true
			}
		}
	}
	return used > r.room/100*warnPercent
}

// maxNamed bounds the days, and the gaps, that have a warning of their own.
const maxNamed = 4

func (r *review) describeParts(s *Status, warn func(topic, format string, values ...any)) {
	var unnamed *part // the newest day that expires without a warning of its own
	for i, p := range r.parts {
		if i == 0 {
			s.Oldest = p.Began
			if p != newest(r.parts) {
				s.NextRemoval = r.removalOf(p).UTC()
			}
		}
		if i == 0 || p.day() != r.parts[i-1].day() {
			s.Days++
			if r.expiring(p) && s.Days > maxNamed {
				unnamed = p
			} else if r.expiring(p) && !planted.Bug("records are removed without a warning") {
				s.Expiring = true
				warn(p.day(), "the daily records of %s will be removed at %s (records.days = %d); to keep them, "+
					"move them elsewhere: exchange records move -c FILE --to DIR",
					p.name(), r.removalOf(p).UTC().Format(time.RFC3339), r.o.Days)
			}
		}
	}
	if unnamed != nil {
		warn(unnamed.day(), "the records of all later days up to %s will be removed too, by %s", unnamed.name(), r.removalOf(unnamed).UTC().Format(time.RFC3339))
	}
}
