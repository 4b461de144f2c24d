package admin

import (
	"errors"
	"net/url"
	"strconv"

	"exchange/book"
	"exchange/internal/logon"
)

// A restore, a forced recovery and a site failover each begin a new history, with a halt of the
// whole market. That history may lack withdrawals that were paid out, so their money would be there
// to be paid again. Payouts therefore wait until an operator has resumed the market.
//
// An ordinary halt stops no payout. To tell the two apart, a note in the replicated state names the
// last history in which the market has traded. Both resume and an ordinary halt write that note. A
// new history needs no command to stop the payouts, so no failure of its first leader can miss it.

// resumedNote is the name of that note.
const resumedNote = "resumed history"

// historyOf names the market's history, or returns "" for its first. Each new history skips order
// ids, so the number of skipped ids differs between any two.
func historyOf(m *book.Market) string {
	if skipped := book.LastOrderID(m) - m.Orders(); skipped > 0 {
		return strconv.FormatUint(skipped, 10)
	}
	return ""
}

// holdsPayouts reports whether the market is still in the halt with which its history began.
func holdsPayouts(m *book.Market) bool { return m.Halted() && m.Note(resumedNote) != historyOf(m) }

// marketAction returns the commands that halt or resume the whole market. The note stands on the
// side on which the market trades, so a leader that dies between the two changes nothing for
// payouts.
func marketAction(m *book.Market, state byte) ([]book.Command, error) {
	action := book.Command{Kind: book.TradingAction, Code: state}
	note := book.Note{Name: resumedNote, Text: historyOf(m)}
	switch {
	case m.Note(note.Name) == note.Text || state == book.StateHalted && m.Halted():
		return []book.Command{action}, nil
	case state == book.StateTrading:
		return m.AppendRecord([]book.Command{action}, note, 0)
	}
	commands, err := m.AppendRecord(nil, note, 0)
	return append(commands, action), err
}

// checkPayout refuses a withdrawal or a transfer while payouts wait. An admin may confirm it, in
// order to book again what the new history has lost. A back office cannot, because it may send yes
// with every request.
func checkPayout(m *book.Market, role logon.Role, request url.Values) error {
	const why = "the market was restored or has failed over, and may lack withdrawals " +
		"that were paid out"
	switch {
	case !holdsPayouts(m):
		return nil
	case !role.Includes(logon.Admin):
		return errors.New("nothing was booked, because " + why + "; wait for exchange admin " +
			"resume, or ask an admin to confirm this request with --yes")
	}
	return confirmed(request, why+" (payouts continue after exchange admin resume)")
}
