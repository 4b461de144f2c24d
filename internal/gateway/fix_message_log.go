package gateway

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"exchange/fix"
	fixadapter "exchange/internal/gateway/fix"
)

// messageLog is a FIX adapter that also logs its input and output (Config.ShowFIX). It wraps the
// adapter, so that other replicas pay nothing for it. It finds the end of a message by its CheckSum
// field, and so also shows a message with a wrong BodyLength.
type messageLog struct {
	*fixadapter.Adapter
	client *fixClient
	// The fields in and out hold the start of an incomplete message, of at most fix.MaxFrame bytes.
	in, out []byte
	// The field seen counts the input that was logged, but that the adapter has not yet consumed.
	seen int
	// The field sample is true if the client is one of the demo's sample traders.
	sample bool
}

// Receive logs the input before the adapter processes it, so that a complaint follows its message.
func (l *messageLog) Receive(b []byte) int {
	l.in = l.logWhole("FIX in", append(l.in, b[l.seen:]...))
	n := l.Adapter.Receive(b)
	l.seen = len(b) - n
	return n
}

// Sent logs the first n bytes of the pending output, and removes them.
func (l *messageLog) Sent(n int) {
	l.out = l.logWhole("FIX out", append(l.out, l.Bytes()[:n]...))
	l.Adapter.Sent(n)
}

// logRest logs the incomplete input of a connection that has ended.
func (l *messageLog) logRest() {
	if len(l.in) > 0 {
		l.log("FIX in", l.in)
	}
}

var (
	checkSumField = regexp.MustCompile("\x0110=[^\x01]*\x01")
	// nameFields matches the CompIDs and Username, into which a user may have pasted a password.
	nameFields = regexp.MustCompile(`\b(49|56|553)=[^|]*`)
)

// logWhole logs the complete messages in the buffer, and returns the buffer with the rest.
func (l *messageLog) logWhole(direction string, buffer []byte) []byte {
	if l.sample {
		return buffer[:0]
	}
	start := 0
	for _, at := range checkSumField.FindAllIndex(buffer, -1) {
		l.log(direction, buffer[start:at[1]])
		start = at[1]
	}
	if len(buffer)-start > fix.MaxFrame {
		l.log(direction, buffer[start:])
		start = len(buffer)
	}
	return append(buffer[:0], buffer[start:]...)
}

func (l *messageLog) log(direction string, message []byte) {
	e := l.client.g.e
	if !l.client.sentLogon.Load() && slices.Contains(e.cfg.SampleTraders, string(fixField(message, "49"))) {
		l.sample = true
	}
	if l.sample {
		return
	}
	if line := l.client.g.lines.messages.start(e.on.Monotonic(), messagesASecond, e.on.Log.Info); line != nil {
		line.Str("text", l.loggedMessage(message)).Msg(direction)
	}
}

// loggedMessage returns the text to log. Bytes of another protocol are only counted, because a
// password in them cannot be recognized.
func (l *messageLog) loggedMessage(message []byte) string {
	if !bytes.HasPrefix(bytes.TrimSpace(message), []byte("8=FIX")) {
		return fmt.Sprintf("(%d bytes that do not begin with 8=FIX)", len(message))
	}
	return nameFields.ReplaceAllStringFunc(l.client.loggedText(string(message)), func(field string) string {
		tag, name, _ := strings.Cut(field, "=")
		if l.client.logons.loggedCompID(name) != name {
			return tag + "=" + hidden
		}
		return field
	})
}
