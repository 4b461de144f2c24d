// Command client enters orders with quickfixgo until its standard input ends. It then waits for the
// outstanding answers, and prints two lines of JSON: its result, and the trade id of each fill. It
// answers each line of its input with its progress. After the line "stop", it enters no more
// orders.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/store/file"
)

// result is what a client has observed during its run. The test clients for the other FIX engines
// print the same fields.
type result struct {
	Engine     string   `json:"engine"`
	Sent       int      `json:"sent"`
	New        int      `json:"new"`
	Rejected   int      `json:"rejected"`
	Logons     int      `json:"logons"`
	Unanswered []string `json:"unanswered"`
	Doubled    []string `json:"doubled"`
	TooLow     []string `json:"too_low"`
	Holes      []string `json:"holes"`     // sequence numbers that never arrived
	Reused     []string `json:"reused"`    // sequence numbers that arrived with two different messages
	Cancelled  []string `json:"cancelled"` // the id of the first order, if it was cancelled or has expired
}

// client is the application side of one session.
type client struct {
	username, password string

	mu      sync.Mutex
	up      bool
	stopped bool
	session quickfix.SessionID
	open    map[string]bool // ClOrdIDs without an answer
	done    map[string]bool
	execs   map[string]bool
	fills   map[string]int // the trade id of each ExecID
	numbers map[int]string // the content received under each sequence number
	result  result
}

// The constant filled is recorded in client.numbers for the sequence number of a session message or
// a GapFill. Both get the same text, because a resend replaces a session message with a GapFill.
const filled = "session message or gap fill"

const (
	tagClOrdID  = quickfix.Tag(11)
	tagExecID   = quickfix.Tag(17)
	tagText     = quickfix.Tag(58)
	tagExecType = quickfix.Tag(150)
	tagTradeID  = quickfix.Tag(527)
	tagUsername = quickfix.Tag(553)
	tagPassword = quickfix.Tag(554)
	tagMsgType  = quickfix.Tag(35)
	tagSeqNum   = quickfix.Tag(34)
	tagNewSeqNo = quickfix.Tag(36)
)

func (c *client) OnCreate(id quickfix.SessionID) { c.session = id }

func (c *client) OnLogon(quickfix.SessionID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.up = true
	c.result.Logons++
}

func (c *client) OnLogout(quickfix.SessionID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.up = false
}

func (c *client) ToAdmin(m *quickfix.Message, _ quickfix.SessionID) {
	switch kind, _ := m.Header.GetString(tagMsgType); kind {
	case "A":
		m.Body.SetString(tagUsername, c.username)
		m.Body.SetString(tagPassword, c.password)
	case "5":
		c.logout(m)
	}
}

func (c *client) ToApp(*quickfix.Message, quickfix.SessionID) error { return nil }

func (c *client) FromAdmin(m *quickfix.Message, _ quickfix.SessionID) quickfix.MessageRejectError {
	kind, _ := m.Header.GetString(tagMsgType)
	first, _ := m.Header.GetInt(tagSeqNum)
	next := first + 1
	switch kind {
	case "4":
		if n, err := m.Body.GetInt(tagNewSeqNo); err == nil {
			next = n
		}
	case "5":
		c.logout(m)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := first; n < next; n++ {
		c.number(n, filled)
	}
	return nil
}

// number records the content that arrived under a sequence number, and notes a conflict with
// earlier content. A session message and a GapFill count as the same content.
func (c *client) number(n int, content string) {
	before, seen := c.numbers[n]
	if seen && before != content {
		c.result.Reused = append(c.result.Reused, fmt.Sprintf("%d: %s, then %s", n, before, content))
	}
	c.numbers[n] = content
}

// holes returns the sequence numbers that never arrived, although a higher one did.
func (c *client) holes() (list []string) {
	list = []string{}
	for n, seen := 1, 0; seen < len(c.numbers); n++ {
		if _, ok := c.numbers[n]; ok {
			seen++
		} else {
			list = append(list, fmt.Sprint(n))
		}
	}
	return list
}

// logout records a Logout from either side that says "too low", which means that a sequence number
// was used twice.
func (c *client) logout(m *quickfix.Message) {
	if text, _ := m.Body.GetString(tagText); strings.Contains(text, "too low") {
		c.mu.Lock()
		c.result.TooLow = append(c.result.TooLow, text)
		c.mu.Unlock()
	}
}

func (c *client) FromApp(m *quickfix.Message, _ quickfix.SessionID) quickfix.MessageRejectError {
	kind, _ := m.Header.GetString(tagMsgType)
	number, _ := m.Header.GetInt(tagSeqNum)
	id, _ := m.Body.GetString(tagClOrdID)
	exec, _ := m.Body.GetString(tagExecID)
	execType, _ := m.Body.GetString(tagExecType)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.number(number, kind+" "+exec)
	if kind != "8" {
		return nil
	}
	if c.execs[exec] {
		c.result.Doubled = append(c.result.Doubled, "ExecID "+exec)
	}
	c.execs[exec] = true
	switch execType {
	case "0":
		c.result.New++
	case "8":
		c.result.Rejected++
	case "F":
		c.fills[exec], _ = m.Body.GetInt(tagTradeID)
		return nil
	case "4", "C":
		if id == resting {
			c.result.Cancelled = append(c.result.Cancelled, id)
		}
		return nil
	default:
		return nil
	}
	if c.done[id] {
		c.result.Doubled = append(c.result.Doubled, "ClOrdID "+id)
	}
	c.done[id] = true
	delete(c.open, id)
	return nil
}

// resting is the ClOrdID of the first order. Its price is below all others, so it stays in the
// book, unless cancel on disconnect removes it because the client reconnects too late.
const resting = "qfg-1"

// enter sends one order, if the session is logged on and fewer than window orders are unanswered.
func (c *client) enter(symbol string, window int) error {
	c.mu.Lock()
	if !c.up || c.stopped || len(c.open) >= window {
		c.mu.Unlock()
		return nil
	}
	c.result.Sent++
	n := c.result.Sent
	id := fmt.Sprintf("qfg-%d", n)
	c.open[id] = true
	session := c.session
	c.mu.Unlock()
	// Buys rest, and the sells between them take them away, so that the book stays small.
	price, side, force := "10.00", "2", "3"
	if id == resting {
		price, side, force = "9.50", "1", "1"
	} else if n%2 == 0 {
		side, force = "1", "0"
	}
	m := quickfix.NewMessage()
	m.Header.SetString(tagMsgType, "D")
	m.Body.SetString(tagClOrdID, id)
	m.Body.SetString(21, "1")
	m.Body.SetString(38, "10")
	m.Body.SetString(40, "2")
	m.Body.SetString(44, price)
	m.Body.SetString(54, side)
	m.Body.SetString(55, symbol)
	m.Body.SetString(59, force)
	m.Body.SetString(60, time.Now().UTC().Format("20060102-15:04:05.000"))
	return quickfix.SendToTarget(m, session)
}

func (c *client) unanswered() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open)
}

// obey prints the client's progress for a line of its input.
func (c *client) obey(line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = c.stopped || line == "stop"
	fmt.Printf(`{"sent":%d,"answered":%d,"fills":%d,"logons":%d}`+"\n", c.result.Sent, len(c.done), len(c.fills),
		c.result.Logons)
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "quickfixgo client:", err)
		os.Exit(1)
	}
}

func run() error {
	settingsFile := flag.String("settings", "", "the engine's file of settings")
	username, password := flag.String("username", "", "tag 553"), flag.String("password", "", "tag 554")
	symbol := flag.String("symbol", "XYZ1", "what to trade")
	window := flag.Int("window", 50, "orders without an answer at most")
	every := flag.Duration("every", 2*time.Millisecond, "time between two orders")
	timeout := flag.Duration("patience", 60*time.Second, "how long to wait for answers in the end")
	flag.Parse()
	c := &client{username: *username, password: *password, open: map[string]bool{}, done: map[string]bool{},
		execs: map[string]bool{}, fills: map[string]int{}, numbers: map[int]string{}}
	c.result = result{Engine: "quickfixgo", Unanswered: []string{}, Doubled: []string{}, TooLow: []string{},
		Reused: []string{}, Cancelled: []string{}}
	text, err := os.Open(*settingsFile)
	if err != nil {
		return err
	}
	defer text.Close()
	settings, err := quickfix.ParseSettings(text)
	if err != nil {
		return err
	}
	initiator, err := quickfix.NewInitiator(c, file.NewStoreFactory(settings), settings, quickfix.NewNullLogFactory())
	if err != nil {
		return err
	}
	if err := initiator.Start(); err != nil {
		return err
	}
	over := make(chan struct{})
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			c.obey(lines.Text())
		}
		close(over)
	}()
	tick := time.NewTicker(*every)
	defer tick.Stop()
	for entering := true; entering; {
		select {
		case <-over:
			entering = false
		case <-tick.C:
			if err := c.enter(*symbol, *window); err != nil {
				return err
			}
		}
	}
	for end := time.Now().Add(*timeout); c.unanswered() > 0 && time.Now().Before(end); {
		time.Sleep(10 * time.Millisecond)
	}
	initiator.Stop()
	c.mu.Lock()
	defer c.mu.Unlock()
	for id := range c.open {
		c.result.Unanswered = append(c.result.Unanswered, id)
	}
	c.result.Holes = c.holes()
	lines := json.NewEncoder(os.Stdout)
	if err := lines.Encode(c.result); err != nil {
		return err
	}
	return lines.Encode(c.fills)
}
