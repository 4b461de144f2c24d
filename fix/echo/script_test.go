package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
)

// step is one action of a script.
type step struct {
	line int
	// kind is the action: '+' connects, '>' sends, '<' expects a message, '-' expects the end of
	// the connection, '~' disconnects, '.' waits, '@' moves the venue's clock forward, and '=' sets
	// a sequence number of the session.
	kind byte
	conn int
	// fields has the message to send or to expect, as a list of tag=value. The value * matches any
	// value, and <now> stands for the current time. If the field raw is not empty, a step that
	// sends uses that text instead.
	fields []string
	raw    string
	wait   time.Duration
}

type settings struct {
	resetOnLogon, nextExpected, noReset bool
}

// readTimeout is how long a script waits for an expected message. It is far longer than the venue's
// logon timeout, because that timer may start late on a busy machine.
const readTimeout = time.Minute

// script runs the steps of one test against its own venue.
type script struct {
	t       *testing.T
	version *fix.Version
	address string
	conns   map[int]*client
	venue   *venue
	line    int
}

type client struct {
	socket net.Conn
	reader *bufio.Reader
}

func newScript(t *testing.T, version *fix.Version) *script {
	return &script{t: t, version: version, conns: map[int]*client{}}
}

func (s *script) play(steps []step, with settings) {
	v := newVenue(s.version, "ISLD", "TW", with.resetOnLogon)
	s.venue = v
	v.session.SendNextExpected, v.session.MayReset = with.nextExpected, !with.noReset
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for {
			socket, err := l.Accept()
			if err != nil {
				return
			}
			go v.serve(socket)
		}
	}()
	s.address = l.Addr().String()
	for _, st := range steps {
		s.line = st.line
		s.step(st)
	}
	for _, c := range s.conns {
		c.socket.Close()
	}
}

func (s *script) fatalf(format string, args ...any) {
	s.t.Helper()
	s.t.Fatalf("line %d: %s", s.line, fmt.Sprintf(format, args...))
}

func (s *script) step(st step) {
	c := s.conns[st.conn]
	if c == nil && st.kind != '+' && st.kind != '.' && st.kind != '@' && st.kind != '=' {
		s.fatalf("connection %d is not there", st.conn)
	}
	switch st.kind {
	case '+':
		socket, err := net.Dial("tcp", s.address)
		if err != nil {
			s.fatalf("%v", err)
		}
		s.conns[st.conn] = &client{socket, bufio.NewReader(socket)}
	case '>':
		if _, err := c.socket.Write([]byte(s.frame(st))); err != nil {
			s.fatalf("%v", err)
		}
	case '<':
		s.expect(c, st)
	case '-':
		s.expectEnd(c)
		c.socket.Close()
		delete(s.conns, st.conn)
	case '~': // half-close, and wait until the venue has closed its side
		_ = c.socket.(*net.TCPConn).CloseWrite()
		_ = c.socket.SetReadDeadline(time.Now().Add(readTimeout))
		_, _ = io.Copy(io.Discard, c.socket)
		c.socket.Close()
		delete(s.conns, st.conn)
	case '.':
		time.Sleep(st.wait)
	case '=':
		s.setNumber(st.raw)
	case '@':
		s.venue.ahead.Add(int64(st.wait))
	}
}

// setNumber raises one of the session's sequence numbers. The argument has the form
// NEXTSENDERSEQNUM=7 for the venue's number, or NEXTTARGETSEQNUM=7 for the client's.
//
// It applies commands for a connection that does not exist. That connection logs on with a
// MsgSeqNum that is far too high, so the Logon uses up no inbound sequence number. It then sends
// Heartbeats, or skips the client's sequence number forward.
func (s *script) setNumber(text string) {
	which, value, _ := strings.Cut(text, "=")
	want, err := strconv.ParseUint(value, 10, 64)
	if err != nil {
		s.fatalf("%q sets no number", text)
	}
	v := s.venue
	v.mu.Lock()
	defer v.mu.Unlock()
	if want == 1 {
		return // both sequence numbers start at 1
	}
	epoch := v.apply(&book.Command{Kind: book.Logon, Protocol: book.FIX, Session: 1, InSeq: 1 << 20, Seconds: 30})[0].Epoch
	switch which {
	case "NEXTSENDERSEQNUM":
		for v.first+uint64(len(v.sent)) < want {
			v.apply(&book.Command{Kind: book.SessionMessage, Protocol: book.FIX, Session: 1, Epoch: epoch, Code: '0'})
		}
	case "NEXTTARGETSEQNUM":
		v.apply(&book.Command{Kind: book.SessionMessage, Protocol: book.FIX, Session: 1, Epoch: epoch, NextIn: want})
	default:
		s.fatalf("%q sets no number", text)
	}
	v.apply(&book.Command{Kind: book.Disconnect, Protocol: book.FIX, Session: 1, Epoch: epoch})
}

// frame returns the bytes that a step sends. It fills in the times, and adds BodyLength and
// CheckSum if they are missing.
func (s *script) frame(st step) string {
	text := s.times(st.raw)
	if text == "" {
		text = s.times(strings.Join(st.fields, "\x01") + "\x01")
	}
	if !strings.Contains(text, "\x019=") {
		head, rest, _ := strings.Cut(text, "\x01")
		body := rest
		if at := strings.LastIndex("\x01"+rest, "\x0110="); at >= 0 {
			body = rest[:at]
		}
		text = head + "\x019=" + strconv.Itoa(len(body)) + "\x01" + rest
	}
	if !strings.Contains(text, "\x0110=") {
		sum := 0
		for _, c := range []byte(text) {
			sum += int(c)
		}
		text += fmt.Sprintf("10=%03d\x01", sum%256)
	}
	return text
}

var (
	timeWord  = regexp.MustCompile(`<(?i:TIME|now)([+-]\d+)?>`)
	bytesWord = regexp.MustCompile(`<\d+x>`)
)

// times replaces <now>, <now-5> and the like with timestamps, and <9000x> with that many bytes. It
// reads the clock only once, so that OrigSendingTime (122) cannot be later than SendingTime (52) by
// accident.
func (s *script) times(text string) string {
	present := time.Unix(0, s.venue.now()).UTC()
	text = bytesWord.ReplaceAllStringFunc(text, func(w string) string {
		n, _ := strconv.Atoi(w[1 : len(w)-2])
		return strings.Repeat("x", n)
	})
	return timeWord.ReplaceAllStringFunc(text, func(w string) string {
		away, _ := strconv.Atoi(timeWord.FindStringSubmatch(w)[1])
		return present.Add(time.Duration(away) * time.Second).Format("20060102-15:04:05")
	})
}

// receive reads one frame.
func (c *client) receive() (string, error) {
	_ = c.socket.SetReadDeadline(time.Now().Add(readTimeout))
	var b bytes.Buffer
	for {
		part, err := c.reader.ReadString(1)
		if err != nil {
			return b.String(), err
		}
		b.WriteString(part)
		if strings.HasPrefix(part, "10=") {
			return b.String(), nil
		}
	}
}

// expectEnd checks that the venue closes the connection without sending another message.
func (s *script) expectEnd(c *client) {
	frame, err := c.receive()
	if frame != "" {
		s.fatalf("got %s instead of the end", fix.Readable([]byte(frame)))
	}
	if e, ok := err.(net.Error); ok && e.Timeout() || err != io.EOF && !strings.Contains(err.Error(), "reset") {
		s.fatalf("the connection does not end: %v", err)
	}
}

// expect reads the next frame, and compares its tags, their order and their values with the step.
// It also checks that BodyLength and CheckSum are correct.
func (s *script) expect(c *client, st step) {
	got, err := c.receive()
	want := strings.Join(st.fields, "|")
	if err != nil {
		s.fatalf("want %s, got %q: %v", want, got, err)
	}
	fields := strings.Split(strings.TrimSuffix(got, "\x01"), "\x01")
	s.counts(got, fields)
	expected := st.fields
	if !strings.HasPrefix(expected[len(expected)-1], "10=") { // some scripts omit the CheckSum
		expected = append(append([]string(nil), expected...), "10=*")
	}
	if !strings.HasPrefix(expected[1], "9=") {
		expected = append([]string{expected[0], "9=*"}, expected[1:]...)
	}
	if len(fields) != len(expected) {
		s.fatalf("want %s, got %s", want, fix.Readable([]byte(got)))
	}
	for i := range fields {
		tag, value, _ := strings.Cut(fields[i], "=")
		wantTag, wantValue, _ := strings.Cut(expected[i], "=")
		if tag != wantTag || !s.same(tag, value, wantValue) {
			s.fatalf("want %s, got %s", want, fix.Readable([]byte(got)))
		}
	}
}

var (
	someTime    = regexp.MustCompile(`^\d{8}-\d{2}:\d{2}:\d{2}(\.\d{3})?$`)
	lengthOnOwn = map[string]bool{"10": true, "9": true}
)

// same reports whether a received value matches the expected value. In the tags 52, 60 and 122, any
// timestamp in seconds or milliseconds matches. BodyLength and CheckSum always match here, because
// script.counts checks them.
func (s *script) same(tag, value, want string) bool {
	switch {
	case want == "*":
		return true
	case tag == "52", tag == "122":
		return someTime.MatchString(value)
	case tag == "60" && want != "":
		return someTime.MatchString(value)
	case lengthOnOwn[tag]:
		return true
	}
	return value == want
}

// counts checks BodyLength and CheckSum.
func (s *script) counts(frame string, fields []string) {
	if len(fields) < 4 || !strings.HasPrefix(fields[1], "9=") {
		s.fatalf("9 is not second: %s", fix.Readable([]byte(frame)))
	}
	head := len(fields[0]) + len(fields[1]) + 2
	tail := strings.LastIndex(frame, "\x0110=") + 1
	if length := strconv.Itoa(tail - head); fields[1] != "9="+length {
		s.fatalf("%s, but %s bytes: %s", fields[1], length, fix.Readable([]byte(frame)))
	}
	sum := 0
	for _, b := range []byte(frame[:tail]) {
		sum += int(b)
	}
	if want := fmt.Sprintf("10=%03d", sum%256); fields[len(fields)-1] != want {
		s.fatalf("%s, want %s", fields[len(fields)-1], want)
	}
}
