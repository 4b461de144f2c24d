package book

import (
	"slices"
	"strings"
	"time"

	"exchange/book/internal/state"
	"exchange/internal/localtime"
)

// Calendar has the times of a trading day. The market only keeps it: a leader turns it into
// commands (AppendPhaseCommands), since hosts' time zone databases may differ.
type Calendar struct {
	Name string `record:"name"`
	// The phases begin so many seconds after midnight, by the clocks of the market's zone. Times
	// from 86,400 on are on the next date. A call that begins when the next phase does is left out.
	OpeningCall int64 `record:"opening_call"`
	Continuous  int64 `record:"continuous"`
	ClosingCall int64 `record:"closing_call"`
	Close       int64 `record:"close"`
	// Weekdays has the bit 1<<time.Weekday of each trading day; 0: all seven.
	Weekdays uint8 `record:"weekdays"`
	// Holidays are dates like 2027-01-01, with a blank between them.
	Holidays string `record:"holidays"`
	// Every is 0, or the length in seconds of a short day that repeats. Its times then count from
	// each multiple of Every since the Unix epoch, and it has no Weekdays and no Holidays.
	Every int64 `record:"every"`
}

const (
	// MaxCalendars is how many calendars a market keeps.
	MaxCalendars = 256
	secondsOfDay = 24 * 60 * 60
	// daysBack is how far the last trading day is searched: beyond all holidays of a record.
	daysBack = 8 * MaxRecordLen / len(time.DateOnly)
)

func (k *Calendar) valid() bool {
	for date := range strings.FieldsSeq(k.Holidays) {
		if _, err := time.Parse(time.DateOnly, date); err != nil {
			return false
		}
	}
	if !slices.IsSorted([]int64{0, k.OpeningCall, k.Continuous, k.ClosingCall, k.Close}) || k.OpeningCall == k.Close {
		return false
	}
	if k.Every != 0 {
		return k.Close < k.Every && k.Every <= secondsOfDay && k.Weekdays == 0 && k.Holidays == ""
	}
	return k.OpeningCall < secondsOfDay && k.Close-k.OpeningCall < secondsOfDay && k.Weekdays < 1<<7
}

func (k *Calendar) code(c *state.Codec) {
	c.Values(&k.Name, &k.OpeningCall, &k.Continuous, &k.ClosingCall, &k.Close, &k.Weekdays, &k.Every)
	c.LongText(&k.Holidays)
	if c.Reading && !k.valid() {
		c.Fail("calendar %q", k.Name)
	}
}

// PhaseAt returns the calendar's phase at a time, and when that phase began. Times are ns since the
// Unix epoch.
func (k *Calendar) PhaseAt(now int64, zone *time.Location) (phase TradingPhase, since int64) {
	phases := [...]TradingPhase{PhaseClosed, PhaseClosingCall, PhaseContinuous, PhaseOpeningCall}
	year, month, day := time.Unix(0, now).In(zone).Date()
	for back := range daysBack {
		date := time.Date(year, month, day-back, 12, 0, 0, 0, time.UTC)
		if k.Weekdays != 0 && k.Weekdays>>date.Weekday()&1 == 0 ||
			k.Holidays != "" && strings.Contains(k.Holidays, date.Format(time.DateOnly)) {
			continue
		}
		for i, since := range k.momentsOf(date, now/second/max(k.Every, 1)-int64(back), zone) {
			if since <= now {
				return phases[i], since
			}
		}
	}
	return PhaseClosed, 1
}

// momentsOf returns when the phases of a date begin, or those of the short day with a number, the
// close first. A time that summer time skips comes an hour later. If that is not before the next
// time of the calendar, it comes as long before that one as on other days.
func (k *Calendar) momentsOf(date time.Time, shortDay int64, zone *time.Location) (moments [4]int64) {
	moment := func(at int64) int64 {
		if k.Every != 0 {
			return (shortDay*k.Every + at) * second
		}
		return localtime.In(time.Date(date.Year(), date.Month(), date.Day(), 0, 0, int(at), 0, time.UTC), zone).UnixNano()
	}
	next := k.OpeningCall + secondsOfDay
	nextMoment := moment(next)
	for i, at := range [...]int64{k.Close, k.ClosingCall, k.Continuous, k.OpeningCall} {
		moments[i] = moment(at)
		if moments[i] >= nextMoment {
			moments[i] = nextMoment - (next-at)*second
		}
		next, nextMoment = at, moments[i]
	}
	return moments
}

// CalendarChange is the Record that adds, changes or removes a calendar. An instrument goes to the
// phase that is due by the new calendar, if that phase began at another time than its present one.
type CalendarChange struct {
	Calendar
	Op Op `record:"op"`
}

func (ve *venue) findCalendar(name string) (at int, found bool) {
	return slices.BinarySearchFunc(ve.calendars, name, func(k Calendar, name string) int { return strings.Compare(k.Name, name) })
}

func (r CalendarChange) check(m *Market) Preview {
	_, exists := m.venue.findCalendar(r.Name)
	why := r.Op.rejectReason(exists)
	switch {
	case why != NoReason:
	case r.Op == OpRemove:
		for number, v := range m.venue.of {
			if v.calendar == r.Name && !m.ref.Instruments[number].Retired {
				why = CalendarInUse
			}
		}
	case r.Name == "" || !isWord(r.Name, MaxName) || !r.valid():
		why = CalendarInvalid
	case !exists && len(m.venue.calendars) >= MaxCalendars:
		why = CalendarsFull
	}
	return Preview{Reason: why}
}

func (r CalendarChange) apply(m *Market) Reason {
	all := &m.venue.calendars
	switch at, exists := m.venue.findCalendar(r.Name); {
	case r.Op == OpRemove:
		*all = slices.Delete(*all, at, at+1)
	case !exists:
		*all = slices.Insert(*all, at, r.Calendar)
	case (*all)[at] == r.Calendar:
		return NoReason
	default:
		(*all)[at] = r.Calendar
	}
	m.changed(OfCalendar, 0, r.Name)
	return NoReason
}

// Calendars lists all calendars by name.
func (m *Market) Calendars() []Calendar { return slices.Clone(m.venue.calendars) }

// AppendPhaseCommands appends the commands that are due at a time: points of calendars, ends of
// calls, and indications. A leader calls it several times a second, and proposes them. A command
// that is proposed twice changes nothing. secret is a random number that the leader keeps: the
// random ends of calls are drawn from it, and with 0 there are none. It takes time in proportion to
// the instruments.
func (m *Market) AppendPhaseCommands(dst []Command, now int64, zone *time.Location, secret uint64) []Command {
	var points [MaxCalendars]struct {
		phase TradingPhase
		// since is when the phase began, and closed when the calendar closed last.
		since, closed int64
	}
	for i := range m.venue.calendars {
		k, p := &m.venue.calendars[i], &points[i]
		p.phase, p.since = k.PhaseAt(now, zone)
		p.closed = p.since
		for phase := p.phase; phase != PhaseClosed; {
			phase, p.closed = k.PhaseAt(p.closed-1, zone)
		}
	}
	for i, v := range m.venue.of {
		number := uint16(i)
		if v.calendar == "" && !v.phase.IsCall() || v.step != noStep || m.ref.Instruments[i].Retired {
			continue
		}
		isOver := func(end int64) bool {
			late := state.HashWords(secret, uint64(i), uint64(end)) % uint64(v.RandomEndSeconds*second+1)
			return now >= end+int64(late*state.Flag(secret != 0))
		}
		at, has := m.venue.findCalendar(v.calendar)
		switch {
		case has && points[at].phase != PhaseClosed && points[at].closed == v.point && v.phase == PhaseClosingCall &&
			v.next == PhaseClosed && m.rules.finishesExtendedClose(): // the close was extended until the next opening
			dst = append(dst, FinishClose(number))
		case has && points[at].phase != PhaseClosed && v.phase != PhaseClosed && v.point != 0 && points[at].closed > v.point:
			dst = append(dst, phasePoint{to: PhaseClosed, at: points[at].closed, missed: true}.command(number))
		case has && !v.hasPassed(points[at].since) &&
			(!v.phase.IsCall() || points[at].phase.IsCall() || isOver(points[at].since)):
			dst = append(dst, phasePoint{to: points[at].phase, at: points[at].since}.command(number))
		case !v.phase.IsCall() || !m.live(number):
		case v.endsAt != 0 && isOver(v.endsAt):
			dst = append(dst, Command{Kind: CallTimer, Instrument: number, Expire: v.endsAt})
		case v.indicationDue(now):
			dst = append(dst, Command{Kind: CallTimer, Instrument: number})
		}
	}
	return dst
}

// daysAhead is how far the next time of a calendar is searched.
const daysAhead = 31

// nextPoint returns the calendar's first change of phase after a time; at is 0 if none is found.
func (k *Calendar) nextPoint(after int64, zone *time.Location) (phase TradingPhase, at int64) {
	year, month, day := time.Unix(0, after).In(zone).Date()
	for ahead := -1; ahead <= daysAhead; ahead++ { // yesterday's close may be after midnight
		date := time.Date(year, month, day+ahead, 12, 0, 0, 0, time.UTC)
		moments := k.momentsOf(date, after/second/max(k.Every, 1)+int64(ahead), zone)
		for _, moment := range slices.Backward(moments[:]) {
			if moment <= after {
				continue
			}
			phase, at = k.PhaseAt(moment, zone)
			if at == moment { // not on a holiday
				return phase, at
			}
		}
	}
	return PhaseClosed, 0
}

// CallEnd returns between which times an instrument's call phase is due to end, by its timer or by
// its calendar, in ns since the Unix epoch. The times differ by the instrument's random end. An
// extension or a halt can move them. Both are 0 outside a call phase, and if only an operator
// ends it.
func CallEnd(m *Market, instrument uint16, zone *time.Location) (earliest, latest int64) {
	v := m.venue.of[instrument]
	if !v.phase.IsCall() || v.extended&forOperator != 0 {
		return 0, 0
	}
	earliest = v.endsAt
	if i, has := m.venue.findCalendar(v.calendar); has {
		k := &m.venue.calendars[i]
		phase, at := k.PhaseAt(m.counters.time, zone)
		if v.hasPassed(at) {
			phase, at = k.nextPoint(at, zone)
		}
		// Two calls can follow each other, but the close always comes after them.
		for ; at != 0 && (earliest == 0 || at < earliest); phase, at = k.nextPoint(at, zone) {
			switch closes := earliest != 0 && v.next == PhaseClosed; {
			case phase == PhaseClosed, closes, phase == PhaseContinuous && earliest == 0:
				earliest = at
			case phase.IsCall(): // the call phase goes on as the calendar's, without its timer
				earliest = 0
			}
		}
	}
	if earliest == 0 {
		return 0, 0
	}
	return earliest, earliest + v.RandomEndSeconds*second
}
