package fix

import (
	"bytes"
	"fmt"
	"time"
)

// A client gets no answer to an invalid Logon or a garbled message. So the acceptor passes an
// explanation to its Directory. No explanation quotes the client's text, because any field may have
// a password.

// These reasons are for bytes that the framer has not returned as a frame.
const (
	garbledStart      garbledFrame = "no FIX message"
	garbledIncomplete garbledFrame = "the connection ended within a message"
)

// refuseLogon closes the connection without an answer.
func (a *Acceptor) refuseLogon(reason, expected string) {
	a.dir.NoteExpected(expected)
	a.close(reason)
}

// dropGarbled reports a garbled message. If it is the first message, the connection is closed.
func (a *Acceptor) dropGarbled(why garbledFrame, frame []byte) {
	a.noteGarbled(why, frame)
	if a.state == stateConnected {
		a.close("first message garbled: " + string(why))
	}
}

func (a *Acceptor) noteGarbled(why garbledFrame, frame []byte) {
	if a.state == stateConnected {
		a.dir.NoteExpected(expectedFraming(why, frame))
	} else {
		a.dir.NoteGarbled(string(why), func() string { return expectedFraming(why, frame) })
	}
}

// noteIncomplete is called before a connection ends. It reports a message whose end the acceptor
// still waits for, which usually has a BodyLength that is too large.
func (a *Acceptor) noteIncomplete() {
	if a.mayRead() && (a.framer.r < a.framer.w || a.framer.passing != nil) {
		a.noteGarbled(garbledIncomplete, nil)
	}
}

// noteLogout reports the message's text if the message is a Logout.
func (a *Acceptor) noteLogout(m *Message) {
	if m.is(tagMsgType, '5') && m.has(tagText) {
		a.dir.NoteLogout(m.get(tagText))
	}
}

// expectedFraming says what a garbled frame should have had.
func expectedFraming(why garbledFrame, frame []byte) string {
	switch why {
	case garbledSum:
		trailer := len(frame) - len("10=000\x01")
		return fmt.Sprintf("CheckSum (10) %03d", checkSum(frame[:trailer]))
	case garbledLength:
		// If BodyLength is too large, the frame includes the next message. So the body ends at the
		// first trailer.
		body := bytes.SplitN(frame, []byte{soh}, 3)[2]
		return fmt.Sprintf("BodyLength (9) %d", bytes.Index(body, []byte("\x0110="))+1)
	case garbledTrailer:
		return "CheckSum (10) with three digits at the end"
	case garbledTag:
		return "fields of the form NUMBER=VALUE"
	case garbledTooManyOf:
		return fmt.Sprintf("at most %d fields", maxFields)
	case garbledIncomplete:
		return "as many bytes as BodyLength (9) says, and then CheckSum (10) and SOH"
	}
	return "the tags 8, 9 and 35 first, the byte SOH (0x01) after each field, and nothing between messages"
}

// expectedField says which values the session allows in a field of a Logon.
func (c *SessionConfig) expectedField(tag int32, now int64) string {
	switch {
	case tag == tagSendingTime:
		clock := time.Unix(0, now).UTC().Format("20060102-15:04:05")
		if c.SendingTimeWindow < 0 {
			return "SendingTime (52) in UTC, such as " + clock
		}
		return fmt.Sprintf("SendingTime (52) in UTC, within %v of %s", time.Duration(c.SendingTimeWindow), clock)
	case tag == tagMsgSeqNum:
		return "MsgSeqNum (34) 1 or higher"
	case tag == tagEncryptMethod:
		return "EncryptMethod (98) 0"
	case tag == tagHeartBtInt:
		return fmt.Sprintf("HeartBtInt (108) from %d to %d", c.MinHeartbeat, c.MaxHeartbeat)
	case tag == tagDefaultApplVerID && c.Version.ApplVerID != "":
		return "DefaultApplVerID (1137) " + c.Version.ApplVerID
	}
	return "only valid fields of a " + c.Version.BeginString + " Logon, each once, with the header first"
}

// expectedCredentials names the fields for the credentials, and those that the Logon lacks.
func expectedCredentials(logon *Message) string {
	const both = "the session's Username (553) and Password (554)"
	switch name, password := logon.has(tagUsername), logon.has(tagPassword); {
	case name && password:
		return both
	case name:
		return both + ", but the Logon has no tag 554"
	case password:
		return both + ", but the Logon has no tag 553"
	}
	return both + ", but the Logon has neither"
}
