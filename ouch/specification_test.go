package ouch

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
	"exchange/ouch/soupbin"
)

// TestSpecification runs the stories (golden tests) in testdata/specification. It builds their
// messages from the file "layouts" in that folder, without this package's encoder. No flag rewrites
// these stories. A story has lines of these forms:
//
//	story TITLE                 starts a new venue with ABC (tick 0.01) and LOTS (lot size 10)
//	account A [OPTION...]       adds the account A and logs it in. The options are firm=F, firms=F,
//	                            and one of decrement, cancel-oldest and cancel-newest
//	A > O ref=1 MaxFloor=100    A sends a message with these fields and tags. The word
//	                            "appendage" adds an empty appendage
//	A < A ref=1 MaxFloor=100    A's next packet must have exactly this message
//	A >> L user=A               A sends a SoupBinTCP packet
//	A << J reason=A             A must receive this SoupBinTCP packet next
//	connect A                   opens a new connection, without a login
//	closed A                    A's connection must be closed
//	hangup A                    A closes its socket in an orderly way
//	wait N                      N seconds pass, and the market gets a Tick command
//	tick N                      N seconds pass, and the connections run their timers
//	halt                        halts ABC
//	close                       closes the market
//	new-day keep|reset          begins a new day, and keeps or resets the sequence numbers
//	phase NAME                  sets ABC's phase: opening, continuous, intraday, closing or closed
//	limits JSON                 sets the limits of ABC
//	exposure JSON               sets the limits of the participant
//	cancel-trade JSON           cancels a trade
//	parse < B ref=1             checks only that the codec can parse and encode this message
//
// A story fails if a client receives a packet that no line expects. An underscore stands for a
// space.
func TestSpecification(t *testing.T) {
	layouts := readLayouts(t)
	paths, _ := filepath.Glob("testdata/specification/*.txt")
	if len(paths) == 0 {
		t.Fatal("there are no stories")
	}
	for _, path := range paths {
		for _, text := range strings.Split("\n"+readText(t, path), "\nstory ")[1:] {
			title, lines, _ := strings.Cut(text, "\n")
			t.Run(title, func(t *testing.T) {
				s := &wireStory{t: t, layouts: layouts, v: newVenue(t), lines: map[string]*line{}, got: map[string][]byte{}}
				for s.line = range strings.Lines(lines) {
					s.play(strings.Fields(s.line))
				}
				s.allWasExpected()
			})
		}
	}
}

func readText(t *testing.T, path string) string {
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

type wireLayout struct {
	appendage string
	fields    []wireField
}

type wireField struct {
	name       string
	at, length int
	kind       string
	usual      string // the default value, with its "="; empty if the test script must give a value
}

func readLayouts(t *testing.T) map[string]wireLayout {
	all, field := map[string]wireLayout{}, regexp.MustCompile(`^(\w+)@(\d+):(\d+)([nar])(=.*)?$`)
	for row := range strings.Lines(readText(t, "testdata/specification/layouts")) {
		words := strings.Fields(row)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		l := wireLayout{appendage: words[2]}
		for _, word := range words[3:] {
			m := field.FindStringSubmatch(word)
			if m == nil {
				t.Fatalf("layouts: %q is no field", word)
			}
			at, _ := strconv.Atoi(m[2])
			length, _ := strconv.Atoi(m[3])
			l.fields = append(l.fields, wireField{m[1], at, length, m[4], m[5]})
		}
		all[words[0]+words[1]] = l
	}
	return all
}

type wireStory struct {
	t       *testing.T
	layouts map[string]wireLayout
	line    string
	v       *venue
	lines   map[string]*line
	got     map[string][]byte // by client: received bytes that the test script has not checked yet
}

func (s *wireStory) fail(format string, args ...any) {
	s.t.Helper()
	s.t.Fatalf("%s%s", s.line, fmt.Sprintf(format, args...))
}

func (s *wireStory) play(words []string) {
	switch {
	case len(words) == 0:
	case words[0] == "parse":
		s.survivesTheCodec(s.encode(words[1:], nil))
	case len(words) > 2 && (words[1] == "<" || words[1] == "<<"):
		s.expect(words[0], words[1:])
	case len(words) > 2 && (words[1] == ">" || words[1] == ">>"):
		s.allWasExpected()
		b := s.encode(words[1:], nil)
		if words[1] == ">" {
			b = append([]byte{0, byte(len(b) + 1), 'U'}, b...)
		}
		s.lines[words[0]].a.Receive(s.v.now, b)
	default:
		s.allWasExpected()
		s.direct(words)
	}
	for range 3 {
		for name, l := range s.lines {
			s.got[name] = append(s.got[name], l.turn()...)
		}
		s.v.run()
	}
}

func (s *wireStory) direct(words []string) {
	v := s.v
	switch seconds, _ := strconv.Atoi(words[len(words)-1]); words[0] {
	case "account":
		s.addAccount(words[1], words[2:])
	case "connect":
		s.lines[words[1]] = v.connect()
	case "hangup":
		s.lines[words[1]].a.HangupInOrder("the client has closed its socket")
	case "closed":
		if closed, _ := s.lines[words[1]].a.Closed(); !closed {
			s.fail("the connection is open")
		}
		delete(s.lines, words[1])
	case "wait":
		v.now += int64(seconds) * second
		v.decide(book.Command{Kind: book.Tick})
	case "tick":
		v.now += int64(seconds) * second
		for name, l := range s.lines {
			if closed, _ := l.a.Closed(); closed {
				s.fail("%s was closed before", name)
			}
			l.a.Tick(v.now)
		}
	case "halt":
		v.decide(book.Command{Kind: book.TradingAction, Instrument: 1, Code: 'H'})
	case "phase":
		phase := slices.Index([]string{"continuous", "closed", "opening", "closing", "intraday"}, words[1])
		v.decide(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(phase)})
	case "limits", "exposure", "cancel-trade":
		r := map[string]book.Record{"limits": &book.InstrumentRules{Name: "ABC"}, "exposure": &book.ParticipantRules{Name: "FIRM"},
			"cancel-trade": &book.TradeCancel{}}[words[0]]
		if err := json.Unmarshal([]byte(words[1]), r); err != nil {
			s.fail("%v", err)
		}
		v.record(r)
	case "close":
		v.decide(book.Command{Kind: book.SystemEvent, Code: 'M'})
	case "new-day":
		flags := map[string]uint8{"reset": book.ResetNumbers}[words[1]]
		v.decide(book.Command{Kind: book.NewDay, ClientID: id("DAY2"), Flags: flags})
	default:
		s.fail("unknown word")
	}
}

func (s *wireStory) addAccount(name string, settings []string) {
	account := s.v.addAccount(name)
	account.Firms = []Firm{}
	modes := map[string]book.SelfTrade{"decrement": book.DecrementAndCancel, "cancel-oldest": book.CancelOldest,
		"cancel-newest": book.CancelNewest}
	for _, setting := range settings {
		switch key, value, _ := strings.Cut(setting, "="); {
		case key == "firm":
			account.Firm = MakeFirm(value)
		case key == "firms":
			account.Firms = []Firm{MakeFirm(value)}
		case modes[key] != 0:
			account.SelfTrade = modes[key]
		default:
			s.fail("unknown setting %q", setting)
		}
	}
	s.v.accounts[name], s.lines[name] = account, s.v.connect()
	s.play([]string{name, ">>", "L", "user=" + name})
	s.play([]string{name, "<<", "A", "number=1"})
}

func (s *wireStory) allWasExpected() {
	for name, b := range s.got {
		if len(b) > 0 {
			s.fail("before this, or at the end, %s has also got %q", name, b)
		}
	}
}

func (s *wireStory) expect(name string, words []string) {
	_, n, _ := soupbin.Next(s.got[name], soupbin.MaxPayload)
	if n == 0 {
		s.fail("nothing has come")
	}
	got := s.got[name][:n]
	s.got[name] = s.got[name][n:]
	if words[0] == "<" && got[2] == 'S' {
		got = got[3:]
		s.survivesTheCodec(got)
	}
	if want := s.encode(words, got); !bytes.Equal(got, want) {
		s.fail(" got %q\nwant %q", got, want)
	}
}

func (s *wireStory) survivesTheCodec(message []byte) {
	var r Report
	if err := r.Parse(message); err != nil || !bytes.Equal(r.AppendTo(nil), message) {
		s.fail("%q is read as %+v: %v", message, r, err)
	}
}

// encode builds a message from the words of a script line: the direction, the type and the values.
// If a field may have any value, encode copies that field from the argument got, which is the
// received message.
func (s *wireStory) encode(words []string, got []byte) []byte {
	l, known := s.layouts[words[0]+words[1]]
	if !known {
		s.fail("there is no such layout")
	}
	values, b := map[string]string{}, []byte(words[1])
	for _, word := range words[2:] {
		name, value, _ := strings.Cut(word, "=")
		values[name] = "=" + value
	}
	if l.appendage == "never" {
		b = append([]byte{0, 0}, b...)
	}
	for _, f := range l.fields {
		if len(b) != f.at {
			s.fail("layouts: %s is at %d, not at %d", f.name, len(b), f.at)
		}
		value := f.usual
		if given, is := values[f.name]; is {
			value = given
		}
		delete(values, f.name)
		if value == "=*" && len(got) >= f.at+f.length {
			b = append(b, got[f.at:f.at+f.length]...)
		} else {
			b = s.appendValue(b, f, value)
		}
	}
	var tags []byte
	for _, f := range s.layouts["tags-"].fields {
		if value, given := values[f.name]; given {
			tags = s.appendValue(append(tags, byte(f.length+1), byte(f.at)), f, value)
			delete(values, f.name)
		}
	}
	if l.appendage == "never" {
		b[1] = byte(len(b) - 2)
	} else if l.appendage == "always" || len(tags) > 0 || values["appendage"] != "" {
		b = append(binary.BigEndian.AppendUint16(b, uint16(len(tags))), tags...)
	}
	delete(values, "appendage")
	if len(values) > 0 {
		s.fail("unknown fields %v", values)
	}
	return b
}

func (s *wireStory) appendValue(b []byte, f wireField, value string) []byte {
	value, given := strings.CutPrefix(strings.ReplaceAll(value, "_", " "), "=")
	switch {
	case !given:
		s.fail("%s is missing", f.name)
	case f.kind == "a":
		return fmt.Appendf(b, "%-*s", f.length, value)
	case f.kind == "r":
		return fmt.Appendf(b, "%*s", f.length, value)
	case value == "now":
		value = fmt.Sprint(s.v.now % (86400 * second))
	case value == "*":
		value = "0"
	}
	n, err := strconv.ParseUint(value, 0, 8*f.length)
	if err != nil {
		s.fail("%s: %v", f.name, err)
	}
	return append(b, binary.BigEndian.AppendUint64(nil, n)[8-f.length:]...)
}
