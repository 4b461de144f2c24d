package fix

import (
	"fmt"
	"slices"
	"strings"

	"exchange/book"
)

// FIX has no session id, so sequence numbers alone cannot show a client that it has missed a reset
// or a restore. A client may therefore ask for the period in the RawData (96) of its Logon. The
// exchange answers in the same field, and may add a ticket for a standby connection as a fourth
// word. Other clients never see that field.

const periodQuestion = "period"

// period says to which series of messages a session's sequence numbers belong. The zero value means
// that the venue has not said so.
type period struct {
	// The field reset changes with each reset of the sequence numbers. The field history changes
	// with each restore, forced recovery or takeover.
	reset, history string
	// day counts the trading days from 1. It is 0 if the venue does not count them.
	day uint64
}

func (p period) known() bool { return p.reset != "" }

func (p period) String() string { return fmt.Sprintf("%s %s %d", p.reset, p.history, p.day) }

func parsePeriod(text []byte) period {
	words := strings.Fields(string(text))
	if len(words) < 3 {
		return period{}
	}
	day, _ := parseUint([]byte(words[2]))
	return period{reset: words[0], history: words[1], day: day}
}

// periodAnswer returns the RawData of the answer to a Logon that has asked for its period.
func (a *Acceptor) periodAnswer(logon *book.Event) string {
	p := period{reset: fmt.Sprintf("R%d-%d", logon.Session, logon.FIXLogon().ResetAt),
		history: "H" + a.dir.ExecIDSuffix(logon.Index), day: a.dir.DayNumber()}
	return strings.TrimSpace(p.String() + " " + a.dir.StandbyTicket())
}

// StandbyTicket returns the ticket with which package connect opens a standby connection at another
// replica. It is empty unless the venue has offered one at the last Logon, which needs
// InitiatorConfig.Recover.
func (i *Initiator) StandbyTicket() string { return i.ticket }

func parseTicket(text []byte) string {
	if words := strings.Fields(string(text)); len(words) > 3 {
		return words[3]
	}
	return ""
}

// rawData must write the last field of a body, because logs hide all that follows RawData.
func (e *encoder) rawData(text string) {
	e.uint(tagRawDataLength, uint64(len(text)))
	e.text(tagRawData, text)
}

// followPeriod compares the venue's Logon, which has the sequence number seq, with the last one. If
// the old sequence numbers are void, the client reads from message 1, and queues its requests
// again. It continues its own sequence numbers, which needs no right to reset. The result is true
// if the venue has given up a part of its past.
func (i *Initiator) followPeriod(logon *Message, seq uint64) (newHistory bool) {
	was, is := i.period, parsePeriod(logon.get(tagRawData))
	i.ticket = parseTicket(logon.get(tagRawData))
	compares := was.known() && is.known()
	announced := logon.is(tagResetSeqNumFlag, 'Y')
	reset := announced || compares && is.reset != was.reset || !compares && seq == 1 && i.continues
	newHistory = compares && is.history != was.history || !reset && seq < i.nextIn
	if seq == 1 && i.nextIn > 1 && !announced && !newHistory && !i.cfg.AdoptNumbers {
		return false // The program resets by itself, and expects that nobody has logged on before.
	}
	i.period = is
	if !reset && !newHistory {
		if i.seen.since == 0 && i.nextIn > 1 && !was.known() && len(i.seen.runs) == 0 {
			i.seen.since, _ = logon.time(tagSendingTime)
		}
		// A resend of a repeated request is safe only as long as the repetition itself.
		if slices.ContainsFunc(i.sent.records, func(r sentRecord) bool { return r.possResend && !i.mayRepeat(&r) }) {
			i.giveUpSent(i.nextOut)
		}
		return false
	}
	i.nextIn, i.rereadsTo = 1, 0
	i.giveUpSent(i.nextOut)
	i.sent.forgetNumbers()
	if newHistory {
		i.rereadsTo = seq
		for k := range i.sent.records {
			i.sent.records[k].day = 0 // The venue may have executed the request, and forgotten it.
		}
	}
	return newHistory
}
