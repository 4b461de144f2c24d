package admin

import (
	"fmt"
	"regexp"
	"time"

	"exchange/book"
	"exchange/internal/reference"
	"exchange/internal/schedule"
)

// What a command does with typed settings besides storing them.

var oneDigitHour = regexp.MustCompile(`^\d:`)

// checkTyped refuses settings that files may still have, and that most likely mean something else.
func checkTyped(settings map[string]string) error {
	if zone := settings["time_zone"]; schedule.IsLocal(zone) {
		return fmt.Errorf("time_zone: %s means another zone on each host; use a name like Europe/Berlin, or UTC", zone)
	}
	var before time.Time
	for _, key := range []string{"opening_call", "continuous", "closing_call", "close"} {
		at, err := time.Parse("15:04", settings[key])
		if err != nil {
			continue
		}
		if afternoon := at.Add(12 * time.Hour); oneDigitHour.MatchString(settings[key]) &&
			!before.IsZero() && at.Before(before) && !afternoon.Before(before) {
			return fmt.Errorf("%s %s would be on the next date; write %s for the afternoon, or %s for the night",
				key, settings[key], afternoon.Format("15:04"), at.Format("15:04"))
		}
		before = at
	}
	return nil
}

// repeatedPrice returns the records that make an instrument's stored reference price hold again,
// if trades have moved away from it. The book takes only a changed reference price as a new one.
func repeatedPrice(m *book.Market, symbol string) []book.Record {
	number, listed := m.InstrumentBySymbol(symbol)
	entry := m.InstrumentEntry(number)
	if !listed || entry.ReferencePrice == 0 ||
		m.Bands(number).Reference == (entry.ReferencePrice+entry.Tick/2)/entry.Tick {
		return nil
	}
	with := book.InstrumentChange{InstrumentSpec: entry.InstrumentSpec, Op: book.OpChange}
	if entry.PendingTick != 0 {
		with.Tick, with.Lot = entry.PendingTick, entry.PendingLot
	}
	without := with
	without.ReferencePrice = 0
	return []book.Record{without, with}
}

// setPrice lets the reference price that an operator has typed hold at once, even if the
// instrument's settings have that value already.
func (e *edit) setPrice(symbol string) error {
	var records []book.Record
	change := Change{Action: "change", Kind: reference.Instrument.String(), Name: symbol}
	err := e.editor.Look(func(m *book.Market) {
		records = repeatedPrice(m, symbol)
		if records != nil {
			number, _ := m.InstrumentBySymbol(symbol)
			t := termsOf(m, number)
			change.Settings = []reference.SettingChange{{Key: "reference_price",
				From: t.Price(m.Bands(number).Reference * t.Tick), To: t.Price(t.ReferencePrice)}}
		}
	})
	if err != nil || records == nil {
		return err
	}
	if !e.dryRun {
		if _, err = e.editor.Decide(records); err != nil {
			return err
		}
		e.answer.Done++
	}
	e.answer.Changes = append(e.answer.Changes, change)
	return nil
}
