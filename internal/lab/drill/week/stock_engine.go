package week

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"exchange/internal/cli/textfile"
	"exchange/internal/cluster"
)

// StockPrograms are the names under which fix/peers/install.sh builds the stock clients.
var StockPrograms = []string{"exchange-quickfix", "exchange-quickfixgo"}

// Stock is a FIX engine that others have written, in a program of fix/peers.
type Stock struct {
	Name    string `json:"name"`
	Program string `json:"program"`
}

// Installed returns those of StockPrograms that are in PATH.
func Installed() (programs []string) {
	for _, name := range StockPrograms {
		if path, err := exec.LookPath(name); err == nil {
			programs = append(programs, path)
		}
	}
	return programs
}

// AskStock asks a program for its engine's name.
func AskStock(ctx context.Context, program string) (Stock, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	text, err := exec.CommandContext(ctx, program, "--name").Output()
	name := strings.TrimSpace(string(text))
	if err == nil && (name == "" || strings.Contains(name, "\n")) {
		err = fmt.Errorf("it does not answer --name with one line")
	}
	if err != nil {
		return Stock{}, fmt.Errorf("%s is no stock client: %w; fix/peers/install.sh builds them", program, err)
	}
	// A program that was built before the drill had TLS complains of the flag.
	complaint, _ := exec.CommandContext(ctx, program, "--tls-name", "exchange", "--name").CombinedOutput()
	if strings.Contains(string(complaint), "-tls-name") {
		return Stock{}, fmt.Errorf("%s has no TLS; build it again with fix/peers/install.sh, or give --stock none", program)
	}
	return Stock{textfile.Printable(name), program}, nil
}

// stockEngine runs the program while the client is connected. The engine's store is a directory,
// which a reset removes, as a user of the engine does. fix/peers/README.md describes the lines.
type stockEngine struct {
	Stock
	c        *fixClient
	process  *exec.Cmd // nil: it does not run
	input    io.WriteCloser
	ended    chan struct{}
	loggedOn atomic.Bool
}

func (s Stock) newEngine(c *fixClient) engine { return &stockEngine{Stock: s, c: c} }

func (e *stockEngine) store() string { return filepath.Join(e.c.t.w.scratch, "store-"+e.c.t.name) }

func (e *stockEngine) connect() error {
	t := e.c.t
	file := t.w.cluster.Describe()
	p := exec.Command(e.Program, "--addresses", strings.Join(file.Addresses(cluster.Replica.FIXAddress), ","),
		"--sender", t.name, "--target", cluster.Target, "--username", t.name, "--store", e.store(),
		"--clock", fmt.Sprint(t.w.ahead.Load()), "--tls-authority", t.w.authority(), "--tls-name", t.w.clientTLS.ServerName)
	p.Env = append(os.Environ(), "EXCHANGE_PASSWORD="+t.password)
	input, err := p.StdinPipe()
	if err != nil {
		return err
	}
	output, err := p.StdoutPipe()
	if err != nil {
		return err
	}
	p.Stderr = p.Stdout
	if err := p.Start(); err != nil {
		return err
	}
	e.process, e.input, e.ended = p, input, make(chan struct{})
	go e.read(output)
	return nil
}

func (e *stockEngine) read(output io.Reader) {
	defer close(e.ended)
	defer e.loggedOn.Store(false)
	for lines := bufio.NewScanner(output); lines.Scan(); {
		switch word, rest, _ := strings.Cut(lines.Text(), " "); word {
		case "up":
			e.c.accepted()
			e.loggedOn.Store(true)
		case "down":
			e.loggedOn.Store(false)
		case "in":
			e.c.received(rest)
		case "out":
			e.c.sent(rest)
		default:
			e.c.t.locked(func() { e.c.t.trouble = textfile.Printable(lines.Text()) })
		}
	}
}

// disconnect ends the program's input, upon which it logs out and ends.
func (e *stockEngine) disconnect() {
	if e.process == nil {
		return
	}
	e.input.Close()
	select {
	case <-e.ended:
	case <-e.c.t.w.abandoned:
	case <-time.After(e.c.t.w.o.Patience):
	}
	_ = e.process.Process.Kill() // it has ended, unless it hangs
	_ = e.process.Wait()
	<-e.ended
	e.process = nil
}

func (e *stockEngine) up() bool            { return e.loggedOn.Load() }
func (e *stockEngine) resetNumbers() error { return os.RemoveAll(e.store()) }

// say writes a line. If the program has ended, its answers are missed and its last words shown.
func (e *stockEngine) say(line string) {
	if e.process != nil {
		_, _ = io.WriteString(e.input, line+"\n")
	}
}

func (e *stockEngine) send(msgType, body string) {
	e.say("send 35=" + msgType + soh + body)
}

func (e *stockEngine) clockWasSet() { e.say(fmt.Sprint("clock ", e.c.t.w.ahead.Load())) }
