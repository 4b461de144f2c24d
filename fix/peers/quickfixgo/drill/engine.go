package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// busyPause is how long a busy application works on each fill. Fills can arrive twice as fast.
	busyPause = 2 * sellEvery
	// hedgeEvery is the number of fills after which a busy application sends an order.
	hedgeEvery = 20
)

// engine is a firm's application on top of a pipe program (fix/peers/README.md). It keeps its fills
// when the program restarts.
type engine struct {
	program, sender, password string
	symbol                    string
	resetsOnLogon             bool

	cmd   *exec.Cmd
	input io.WriteCloser
	ended chan struct{}

	busy      atomic.Bool
	up        atomic.Bool
	orders    atomic.Int64
	accepted  atomic.Int64 // how many orders were accepted since the last evening began
	lastTrade atomic.Int64 // the highest trade id of all fills

	mu       sync.Mutex
	fills    map[string]int64 // the trade id of each ExecID
	repeats  int              // fills with a known ExecID
	unmarked int              // repeats without PossResend
}

// start runs the program with a file of settings.
func (e *engine) start(settings string) (err error) {
	e.cmd = exec.Command(e.program, "--settings", settings, "--username", e.sender)
	e.cmd.Env = append(os.Environ(), "EXCHANGE_PASSWORD="+e.password)
	e.cmd.Stderr = os.Stderr
	e.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	e.input, err = e.cmd.StdinPipe()
	if err != nil {
		return err
	}
	output, err := e.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	e.ended = make(chan struct{})
	go e.read(output)
	return e.cmd.Start()
}

// wait waits for the end of a program whose input has been closed.
func (e *engine) wait() error {
	select {
	case <-e.ended:
		return e.cmd.Wait()
	case <-time.After(waitTimeout):
		return fmt.Errorf("%s has not ended in %v", e.sender, waitTimeout)
	}
}

// order sends a limit order. The terms are its further fields, each with a | at its end.
func (e *engine) order(symbol, terms string) {
	now := time.Now().UTC().Format("20060102-15:04:05.000")
	line := fmt.Sprintf("send 35=D|11=o%d|55=%s|40=2|60=%s|%s\n", e.orders.Add(1), symbol, now, terms)
	// If the program has died, the drill's next wait for it fails.
	_, _ = io.WriteString(e.input, strings.ReplaceAll(line, "|", "\x01"))
}

// read takes the program's lines until the program ends. While read pauses, the pipe fills up, and
// the engine then stops reading its socket.
func (e *engine) read(output io.Reader) {
	defer close(e.ended)
	defer e.up.Store(false)
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		word, message, _ := strings.Cut(lines.Text(), " ")
		if word == "up" || word == "down" {
			e.up.Store(word == "up")
		}
		if word == "in" && field(message, "150") == "0" {
			e.accepted.Add(1)
		}
		if word != "in" || field(message, "150") != "F" {
			continue
		}
		booked := e.book(message)
		if !e.busy.Load() {
			continue
		}
		time.Sleep(busyPause)
		if booked%hedgeEvery == 0 {
			e.order(e.symbol, smallBuy)
		}
	}
}

// book keeps a fill unless its ExecID is known, and returns the number of fills received so far.
func (e *engine) book(fill string) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	id := field(fill, "17")
	if _, known := e.fills[id]; known {
		e.repeats++
		if field(fill, "97") != "Y" {
			e.unmarked++
		}
	} else {
		trade, _ := strconv.ParseInt(field(fill, "527"), 10, 64) // 0 differs from the export
		e.fills[id] = trade
		e.lastTrade.Store(max(trade, e.lastTrade.Load()))
	}
	return len(e.fills) + e.repeats
}

// field returns the value of a tag in a message, or "" if the message lacks the tag.
func field(message, tag string) string {
	_, rest, _ := strings.Cut(message, "\x01"+tag+"=")
	value, _, _ := strings.Cut(rest, "\x01")
	return value
}
