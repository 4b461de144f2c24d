package demo

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/wait"
)

const (
	// A demo reads at most logBytesAtOnce of each replica's log in each interval of readLogsEvery.
	readLogsEvery  = 100 * time.Millisecond
	logBytesAtOnce = 256 << 10
	// shortestHidden is the length from which a password is hidden wherever it occurs. A shorter
	// password would match ordinary text, and is hidden only by the replica.
	shortestHidden = 6
)

// These texts are in the log lines that a demo prints with an advice of its own.
const (
	pageRefused    = "web page refused"
	unknownSender  = "the SenderCompID (49) of a configured session"
	unknownAccount = "no such user name"
)

// These are the messages of the log lines that a demo prints. The packages gateway and httpapi
// write them.
var (
	clientMistakes = []string{"FIX logon refused", "FIX connection refused", "garbled FIX message ignored",
		"FIX Logout received", "OUCH login refused", "OUCH connection refused", pageRefused}
	clientMessages = []string{"FIX in", "FIX out"}
)

// clientLine is a line of a replica's log about a client.
type clientLine struct {
	Message, Sender, Username, Reason, Expected, Text string
	NotLogged                                         int `json:"not_logged_before"`
}

func (l *clientLine) String() string {
	text := l.Message
	if name := cmp.Or(l.Sender, l.Username); name != "" {
		text = name + ": " + text
	}
	text += ": " + cmp.Or(l.Reason, l.Text)
	if l.Expected != "" {
		text += "; expected " + l.Expected
	}
	if l.NotLogged > 0 {
		text += fmt.Sprintf(" (%d earlier lines were left out)", l.NotLogged)
	}
	return text
}

// clientLog prints what the replicas log about the user's clients.
type clientLog struct {
	demo *Demo
	// The field read has the number of bytes that were read of each log, by its path.
	read   map[string]int64
	buffer [logBytesAtOnce]byte
	// The field notedRemoval is true once the demo has printed that old records are removed.
	notedRemoval bool
}

// newClientLog skips the present lines, which may be those of an earlier demo. It must be called
// before clients can log on.
func newClientLog(d *Demo) *clientLog {
	l := &clientLog{demo: d, read: map[string]int64{}}
	for _, m := range d.Cluster().Members() {
		path := d.Cluster().Log(m.ID)
		if info, err := os.Stat(path); err == nil {
			l.read[path] = info.Size()
		}
	}
	return l
}

// follow prints new lines until the context ends.
func (l *clientLog) follow(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-wait.Tick(readLogsEvery):
		}
		c := l.demo.Cluster()
		for _, m := range c.Members() {
			for text := range bytes.Lines(l.newLines(c.Log(m.ID))) {
				var line clientLine
				if json.Unmarshal(text, &line) == nil {
					l.demo.printClientLine(&line)
					l.noteRemoval(&line, c.IsDisposable())
				}
			}
		}
	}
}

// noteRemoval tells the user when a disposable demo first removes daily records.
func (l *clientLog) noteRemoval(line *clientLine, disposable bool) {
	if disposable && !l.notedRemoval && line.Message == "daily records are removed" {
		l.notedRemoval = true
		l.demo.options.Notice("from now on, the demo removes its oldest records, so exports and lists lack those " +
			"trades; a demo with --dir and --durability disk keeps them")
	}
}

// newLines returns the next complete lines of a log. They are valid until the next call.
func (l *clientLog) newLines(path string) []byte {
	info, err := os.Stat(path)
	if err != nil || info.Size() == l.read[path] {
		return nil // A member that the user has added has no log here.
	}
	if info.Size() < l.read[path] {
		l.read[path] = 0 // The log was truncated.
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	n, _ := file.ReadAt(l.buffer[:], l.read[path]) // The next call reads what is missing.
	end := bytes.LastIndexByte(l.buffer[:n], '\n') + 1
	if end == 0 && n == len(l.buffer) {
		end = n // No line about a client is this long.
	}
	l.read[path] += int64(end)
	return l.buffer[:end]
}

func (d *Demo) printClientLine(line *clientLine) {
	switch {
	case slices.Contains(clientMessages, line.Message) && d.options.FIXMessage != nil:
		d.options.FIXMessage(d.withoutPasswords(line.String()))
	case !slices.Contains(clientMistakes, line.Message):
	case slices.Contains(d.sampleTraders(), line.Sender), slices.Contains(d.logons.Flows, line.Username),
		slices.Contains(d.logons.Counterparties, line.Username):
		// The demo's own clients retry by themselves, for example in a failover.
	case line.Message == pageRefused:
		d.options.Notice(line.String() + "; " + d.originsAdvice())
	case line.Expected == unknownSender:
		senders, _ := d.usersLogins()
		d.options.Notice(line.String() + ": " + cmp.Or(someOf(senders), "this demo has none"))
	case line.Reason == unknownAccount:
		_, accounts := d.usersLogins()
		d.options.Notice(line.String() + "; this demo has " + cmp.Or(someOf(accounts), "none"))
	case strings.Contains(line.Reason, "Password"):
		d.options.Notice(line.String() + "; this demo's passwords are in " + filepath.Join(d.Cluster().Dir(), cluster.FileName))
	default:
		line.Text = d.withoutPasswords(line.Text)
		d.options.Notice(line.String())
	}
}

// originsAdvice says how to set web.origins in this demo, which takes settings only from its market
// file.
func (d *Demo) originsAdvice() string {
	advice := "list it as origins = ['…'] in a table [web] of the market file, and start the demo again"
	if d.text == nil {
		advice += " with --market FILE; `exchange demo sample sandbox` prints a file to begin with"
	}
	return advice
}

// usersLogins returns the SenderCompIDs and the OUCH user names that are meant for the user's
// clients.
func (d *Demo) usersLogins() (senders, accounts []string) {
	f, own := d.Cluster().Describe(), slices.Concat(d.sampleTraders(), d.logons.Flows, d.logons.Counterparties)
	isUsers := func(name, samplePrefix string) bool {
		if d.options.File == nil { // The sample market also has logins for the traders of a drill.
			return strings.HasPrefix(name, samplePrefix)
		}
		return !slices.Contains(own, name)
	}
	for _, s := range f.FIXSessions {
		if isUsers(s.Sender, "CLIENT") {
			senders = append(senders, s.Sender)
		}
	}
	for _, a := range f.OUCH {
		if isUsers(a.Username, "OUCH") {
			accounts = append(accounts, a.Username)
		}
	}
	return senders, accounts
}

// withoutPasswords hides the demo's passwords. A replica knows only their hashes, and so cannot
// find a password that a client has sent under a wrong tag.
func (d *Demo) withoutPasswords(text string) string {
	hide := func(password string) {
		if len(password) >= shortestHidden {
			text = strings.ReplaceAll(text, password, "***")
		}
	}
	f := d.Cluster().Describe()
	for _, s := range f.FIXSessions {
		hide(s.Password)
	}
	for _, a := range f.OUCH {
		hide(a.Password)
	}
	hide(f.Operator.Password)
	return text
}

// configureFIXLog lets the replicas log the FIX messages, if the user wants to see them.
func (d *Demo) configureFIXLog(c *config.Config) {
	if d.options.FIXMessage != nil {
		c.Demo.ShowFIX, c.Demo.SampleTraders = true, d.sampleTraders()
	}
}

// sampleTraders returns the SenderCompIDs of the demo's own FIX clients.
func (d *Demo) sampleTraders() (senders []string) {
	for i := range d.logons.Traders {
		senders = append(senders, d.logons.Traders[i].Session.Sender)
	}
	return senders
}
