package fix

import (
	"encoding/binary"

	"exchange/internal/fixedpoint"
)

// TimePrecision selects how many decimals of a second our UTCTimestamps have.
type TimePrecision uint8

const (
	// Milliseconds is the format YYYYMMDD-HH:MM:SS.mmm. It is the default.
	Milliseconds TimePrecision = iota
	// Microseconds is the format YYYYMMDD-HH:MM:SS.uuuuuu.
	Microseconds
)

const (
	nanosPerSecond = int64(1e9)
	secondsPerDay  = 86400
)

// secondText caches the text of the last timestamp that was written, up to its decimal point. Most
// timestamps fall into the same second as the previous one. The zero value is an empty cache.
type secondText struct {
	end  uint64 // 1 + the cached time in seconds since the Unix epoch, or 0 if the cache is empty
	text [18]byte
}

func (t *secondText) set(seconds uint64) {
	b, ofDay := t.text[:], uint32(seconds%secondsPerDay)
	year, month, day := civil(int64(seconds / secondsPerDay))
	binary.LittleEndian.PutUint64(b, fixedpoint.EightDigits(uint64(year*10000+month*100+day))|fixedpoint.EightZeros)
	b[8], b[11], b[14], b[17] = '-', ':', ':', '.'
	putTwo(b[9:], ofDay/3600)
	putTwo(b[12:], ofDay/60%60)
	putTwo(b[15:], ofDay%60)
	t.end = seconds + 1
}

// append appends a time as a UTCTimestamp. ns counts from the Unix epoch, and a negative value is
// written as 0. It may also overwrite bytes in the spare capacity of b.
func (t *secondText) append(b []byte, ns int64, precision TimePrecision) []byte {
	seconds, fraction := uint64(max(ns, 0))/1e9, uint32(uint64(max(ns, 0))%1e9)
	if t.end != seconds+1 {
		t.set(seconds)
	}
	le := binary.LittleEndian
	b = le.AppendUint64(le.AppendUint64(b, le.Uint64(t.text[:])), le.Uint64(t.text[8:]))
	// The six digits of the microseconds go into the last six bytes of the word.
	micros := (fixedpoint.EightDigits(uint64(fraction/1e3)) | fixedpoint.EightZeros) &^ 0xffff
	b = le.AppendUint64(b, micros|uint64(le.Uint16(t.text[16:])))
	if precision == Microseconds {
		return b
	}
	return b[:len(b)-3]
}

func putTwo(b []byte, n uint32) { b[1], b[0] = byte('0'+n%10), byte('0'+n/10) }

func putThree(b []byte, n uint32) {
	hundreds := n * 41 >> 12 // These products divide exactly for such small numbers.
	n -= 100 * hundreds
	tens := n * 103 >> 10
	b[2], b[1], b[0] = byte('0'+n-10*tens), byte('0'+tens), byte('0'+hundreds)
}

// civil converts a number of days since 1970-01-01 into a Gregorian date. days must not be
// negative.
func civil(days int64) (year, month, day int) {
	z := days + 719468
	era := z / 146097
	doe := z % 146097
	yoe := (doe - doe/1460 + doe/36524 - doe/146096) / 365
	doy := doe - (365*yoe + yoe/4 - yoe/100)
	mp := (5*doy + 2) / 153
	day = int(doy - (153*mp+2)/5 + 1)
	month = int(mp + 3)
	if month > 12 {
		month -= 12
	}
	year = int(yoe + era*400)
	if month <= 2 {
		year++
	}
	return year, month, day
}

// daysOf returns the number of days from 1970-01-01 to a date. It is the inverse of civil.
func daysOf(year, month, day int) int64 {
	y := int64(year)
	m := int64(month)
	if m <= 2 {
		y--
		m += 12
	}
	era := y / 400
	yoe := y % 400
	doy := (153*(m-3)+2)/5 + int64(day) - 1
	doe := yoe*365 + yoe/4 - yoe/100 + doy
	return era*146097 + doe - 719468
}

// twoDigits parses two digits. If they are not digits, it returns 10000, which is too high for
// every part of a date or a time, the year included.
func twoDigits(b []byte) int {
	hi, lo := b[0]-'0', b[1]-'0'
	if hi > 9 || lo > 9 {
		return 10000
	}
	return int(hi)*10 + int(lo)
}

// parseDate parses YYYYMMDD, and returns the number of days since 1970-01-01.
func parseDate(b []byte) (int64, bool) {
	if len(b) != 8 {
		return 0, false
	}
	century, year, month, day := twoDigits(b), twoDigits(b[2:]), twoDigits(b[4:]), twoDigits(b[6:])
	year += century * 100
	if year < 1970 || year > 9999 || month < 1 || month > 12 || day < 1 || day > daysIn(year, month) {
		return 0, false
	}
	return daysOf(year, month, day), true
}

func daysIn(year, month int) int {
	switch month {
	case 4, 6, 9, 11:
		return 30
	case 2:
		if year%4 == 0 && (year%100 != 0 || year%400 == 0) {
			return 29
		}
		return 28
	}
	return 31
}

// secondsRead caches the last two timestamps that were parsed, without their fractions. It has two
// entries because a request has a SendingTime and a TransactTime. The zero value is an empty cache.
type secondsRead [2]struct {
	date, time uint64 // the 8 bytes of YYYYMMDD, and those of HH:MM:SS
	ns         int64
}

// parse parses YYYYMMDD-HH:MM:SS, and returns ns since the Unix epoch.
func (s *secondsRead) parse(b *[17]byte) (int64, bool) {
	if b[8] != '-' || b[11] != ':' || b[14] != ':' {
		return 0, false
	}
	date, time := binary.LittleEndian.Uint64(b[:]), binary.LittleEndian.Uint64(b[9:])
	for i := range s {
		if s[i].date == date && s[i].time == time {
			return s[i].ns, true
		}
	}
	days, ok := parseDate(b[:8])
	hour, minute, second := twoDigits(b[9:]), twoDigits(b[12:]), twoDigits(b[15:])
	if !ok || hour > 23 || minute > 59 || second > 60 {
		return 0, false
	}
	s[1] = s[0]
	s[0].date, s[0].time = date, time
	s[0].ns = (days*secondsPerDay + int64(hour*3600+minute*60+second)) * nanosPerSecond
	return s[0].ns, true
}

// parseTimestamp parses a UTCTimestamp, and returns ns since the Unix epoch. The fraction may have
// 0, 3, 6, 9 or 12 digits. The second may be 60, which FIX uses for leap seconds. A time after
// April 2262 is accepted, but its result overflows.
func parseTimestamp(b []byte, read *secondsRead) (int64, bool) {
	if len(b) < 17 {
		return 0, false
	}
	ns, ok := read.parse((*[17]byte)(b))
	if !ok {
		return 0, false
	}
	switch len(b) {
	case 17:
		return ns, true
	case 21: // milliseconds, the usual case, are parsed without a loop
		a, b, c, point := b[18]-'0', b[19]-'0', b[20]-'0', b[17] == '.'
		return ns + (int64(a)*100+int64(b)*10+int64(c))*1e6, point && a <= 9 && b <= 9 && c <= 9
	case 24, 27, 30:
		if b[17] != '.' {
			return 0, false
		}
		fraction, ok := parseUint(b[18:])
		if !ok {
			return 0, false
		}
		if len(b) == 30 { // cut picoseconds to nanoseconds
			return ns + int64(fraction/1000), true
		}
		for digits := len(b) - 18; digits < 9; digits += 3 {
			fraction *= 1000
		}
		return ns + int64(fraction), true
	}
	return 0, false
}
