package admin

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
)

var rewrite = flag.Bool("rewrite", false, "write the stories' answers anew")

// A story in testdata is a text of steps. A step is a line that begins with "$ ", and the lines
// below it are its answer. Lines with "#" are comments, and those with "|" belong to a file.
//
//	$ file NAME [OTHER OLD NEW …]  a file: the lines with "|", or another one with words replaced
//	$ start N NAME                 replica N starts with the file, and leads; its differences follow
//	$ reload N NAME                the edits for which replica N refuses to reload the file
//	$ open, $ order SESSION SYMBOL TICKS LOTS  the market opens; a good-till-cancelled order to buy
//	$ sell SESSION SYMBOL TICKS LOTS  the same, to sell
//	$ trade SESSION SYMBOL TICKS LOTS  an order to sell that need not rest
//	$ old SESSION PARTICIPANT      a FIX session as older rules have added it, without settings
//	$ die N                        the leader dies after N further records
//	$ ROUTE?QUERY [NAME]           an operation, with a file
type story struct {
	t     *testing.T
	r     *oneMarket
	texts map[string]string
	files [8]*reference.Data // by replica
}

func TestStories(t *testing.T) {
	paths, _ := filepath.Glob("testdata/*.txt")
	if len(paths) == 0 {
		t.Fatal("there is no story")
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			want, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			got := (&story{t: t, r: emptyMarket(book.KnownBehaviour()), texts: map[string]string{}}).tell(string(want))
			if *rewrite {
				err = os.WriteFile(path, []byte(got), 0o644)
			} else if got != string(want) {
				err = fmt.Errorf("the answers differ; -rewrite and git diff show how:\n%s", got)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func (s *story) tell(text string) string {
	var out strings.Builder
	name := ""
	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || words[0] == "#":
			out.WriteString(line)
		case words[0] == "|":
			out.WriteString(line)
			s.texts[name] += strings.TrimPrefix(line[1:], " ")
		case words[0] == "$":
			out.WriteString(line)
			name = words[len(words)-1]
			for answer := range strings.Lines(s.step(words[1], words[2:])) {
				if answer != "\n" {
					out.WriteString("  " + strings.TrimSpace(strings.TrimPrefix(answer, "#")) + "\n")
				}
			}
		}
	}
	return out.String()
}

func (s *story) step(verb string, args []string) string {
	switch verb {
	case "file":
		if len(args) > 1 {
			s.texts[args[0]] = s.text(args[1])
			for i := 2; i < len(args); i += 2 {
				if !strings.Contains(s.texts[args[0]], args[i]) {
					s.t.Fatalf("%s has no %s", args[1], args[i])
				}
				s.texts[args[0]] = strings.ReplaceAll(s.texts[args[0]], args[i], args[i+1])
			}
		}
	case "start", "reload":
		return s.read(s.number(args[0]), args[1], verb == "reload")
	case "open":
		s.r.apply(book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'})
	case "order":
		s.order(args[0], args[1], book.Buy, s.number(args[2]), s.number(args[3]))
	case "sell":
		s.order(args[0], args[1], book.Sell, s.number(args[2]), s.number(args[3]))
	case "trade":
		s.enter(args[0], args[1], book.Sell, s.number(args[2]), s.number(args[3]))
	case "old":
		s.r.apply(book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID(args[1])},
			book.Command{Kind: book.AddSession, ClientID: book.MakeClientID(args[0]), OrigID: book.MakeClientID(args[1]), Protocol: book.FIX})
	case "die":
		s.r.recordsLeft = s.number(args[0])
	default:
		return s.ask(verb, args)
	}
	return ""
}

func (s *story) text(name string) string {
	text, known := s.texts[name]
	if !known && name != "empty" {
		s.t.Fatalf("there is no file %s", name)
	}
	return text
}

func (s *story) number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s *story) order(name, symbol string, side book.Side, ticks, lots int) {
	before := s.r.Resting()
	s.enter(name, symbol, side, ticks, lots)
	if s.r.Resting() != before+1 {
		s.t.Fatalf("the order of %s in %s does not rest", name, symbol)
	}
}

func (s *story) enter(name, symbol string, side book.Side, ticks, lots int) {
	session, _ := s.r.SessionByName(name)
	instrument, _ := s.r.InstrumentBySymbol(symbol)
	if !s.r.Session(session).Connected {
		s.r.apply(book.Command{Kind: book.Logon, Session: session, InSeq: s.r.Session(session).NextIn, Seconds: 30, Protocol: book.FIX})
	}
	s.r.apply(book.Command{Kind: book.Enter, Session: session, Epoch: s.r.Session(session).Epoch,
		InSeq: s.r.Session(session).NextIn, Instrument: instrument,
		Side: side, Type: book.Limit, TIF: book.GoodTillCancel, Price: int64(ticks), Qty: int64(lots), ClientID: book.MakeClientID(fmt.Sprint(s.r.Index()))})
}

// ask serves a request. The answer of an export is the file "export" too.
func (s *story) ask(request string, file []string) string {
	route, query, _ := strings.Cut(request, "?")
	values, err := url.ParseQuery(query)
	o := At("/v1/" + route)
	if err != nil || o == nil {
		s.t.Fatalf("%s is no step", request)
	}
	values.Set("operator", "ann")
	if len(file) > 0 {
		values.Set(FileKey, s.text(file[0]))
	}
	answer, err := o.Serve(s.r, values)
	if err != nil {
		return "error: " + err.Error()
	}
	sent, _ := json.Marshal(answer)
	received := o.NewAnswer()
	if err := json.Unmarshal(sent, received); err != nil {
		s.t.Fatal(err)
	}
	var out strings.Builder
	received.Print(&out)
	if o == export {
		s.texts["export"] = out.String()
	}
	return strings.ReplaceAll(out.String(), "1970-01-01 00:00:00  ", "")
}

// read gives a replica a file, at its start or by a reload.
func (s *story) read(replica int, name string, reloads bool) string {
	cfg, _, err := config.ReadReference(name, []byte(s.text(name)))
	if err != nil {
		s.t.Fatal(err)
	}
	if reloads {
		return s.reload(replica, reference.OfConfig(cfg))
	}
	return s.start(replica, reference.OfConfig(cfg))
}

func (s *story) state(file *reference.Data) *reference.State {
	state, err := reference.Read(s.r.Look, "USD", file)
	if err != nil {
		s.t.Fatal(err)
	}
	return state
}

func (s *story) start(replica int, file *reference.Data) string {
	s.files[replica] = file
	answer, err := Follow(s.r, reference.File{Replica: replica, Data: file})
	if err != nil {
		return "error: " + err.Error()
	}
	var out strings.Builder
	answer.PrintChanges(&out)
	compared, err := s.state(file).Compare(file)
	if err != nil {
		s.t.Fatal(err)
	}
	list := func(label string, changes []reference.Change) {
		for _, c := range changes {
			if c.Kind != reference.Schedule {
				fmt.Fprintln(&out, label, c.Difference())
			}
		}
	}
	list("differs:", compared.Edits)
	list("older:", compared.Outdated)
	list("stays:", compared.Unfiled)
	return out.String()
}

func (s *story) reload(replica int, file *reference.Data) (refusals string) {
	for _, c := range s.state(file).Unapplied(s.files[replica], file) {
		refusals += "refused: " + c.Difference() + "\n"
	}
	if refusals == "" {
		s.files[replica] = file
	}
	return refusals
}
