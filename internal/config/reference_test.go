package config

import (
	"maps"
	"strings"
	"testing"

	"exchange/book"
)

func TestALotIsANumberOrAText(t *testing.T) {
	for written, want := range map[string]struct {
		lot      int64
		decimals int
	}{"100": {100, 0}, "'100'": {100, 0}, "'0.00001'": {1, 5}, "0.00001": {1, 5}, "2.5": {25, 1}} {
		c, err := Load(write(t, strings.Replace(defaults(t), "lot = 1", "lot = "+written, 1)))
		if err != nil {
			t.Fatalf("lot = %s: %v", written, err)
		}
		terms, err := c.Instruments[0].Terms()
		if err != nil || terms.Lot != want.lot || terms.Decimals.Quantity() != want.decimals {
			t.Errorf("lot = %s: %+v, error %v", written, terms, err)
		}
		if again, err := (Instrument{Spec: terms.Spec()}).Terms(); err != nil || again != terms {
			t.Errorf("lot = %s: written and read again it is %+v, error %v", written, again, err)
		}
	}
}

func TestZeroDecimalsAreAValue(t *testing.T) {
	c, _, err := ReadReference("f", []byte("[[instruments]]\nsymbol = 'A'\ntick = '1'\nprice_decimals = 0\n"))
	if err != nil {
		t.Fatal(err)
	}
	if terms, _ := c.Instruments[0].Terms(); terms.Decimals != book.MakeDecimals(0, 0) {
		t.Errorf("%+v", terms)
	}
}

func TestReferenceDataIsReadWithoutTheRest(t *testing.T) {
	const text = "ouch_accounts = []\nday.begins_at = '22:00'\n[[fix_sessions]]\nsender = 'A'\ntarget = 'B'\nparticipant = 'F'\n"
	_, keys, err := ReadReference("f", []byte(text))
	if want := map[string]bool{"ouch_accounts": true, "day": true, "fix_sessions": true}; err != nil || !maps.Equal(keys, want) {
		t.Errorf("keys %v, error %v", keys, err)
	}
	for more, says := range map[string]string{
		"participants = ['G']\n": `line 7: fix_sessions: A>B: participant "F" is not in participants`,
		"instrumnets = []\n":     "did you mean instruments",
	} {
		if _, _, err := ReadReference("f", []byte(more+text)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v, want %q", more, err, says)
		}
	}
}

func TestAFileMayHaveNoReferenceData(t *testing.T) {
	c := Default()
	c.Instruments = nil
	if err := c.Check(); err == nil || !strings.Contains(err.Error(), "instruments: none") {
		t.Errorf("sessions without instruments: %v", err)
	}
	c.Participants, c.FIXSessions, c.OUCHAccounts = nil, nil, nil
	if err := c.Check(); err != nil || c.HasReferenceData() {
		t.Errorf("nothing at all: %v", err)
	}
}
