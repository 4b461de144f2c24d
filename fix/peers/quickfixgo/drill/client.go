package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// client is a running program that enters orders by itself: ../client or ../../quickfix/client.cc.
type client struct {
	engine, sender string

	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

// progress is a client's answer to each line of its input.
type progress struct {
	Sent     int `json:"sent"`
	Answered int `json:"answered"`
	Fills    int `json:"fills"`
	Logons   int `json:"logons"`
}

// seen is the result that a client prints at its end.
type seen struct {
	Sent       int      `json:"sent"`
	New        int      `json:"new"`
	Rejected   int      `json:"rejected"`
	Logons     int      `json:"logons"`
	Unanswered []string `json:"unanswered"`
	Doubled    []string `json:"doubled"`
	TooLow     []string `json:"too_low"`
	Holes      []string `json:"holes"`
	Reused     []string `json:"reused"`
	Cancelled  []string `json:"cancelled"`

	fills map[string]int64 // the trade id of each ExecID
}

// startClient starts a program with the manual's settings. Its files go into the directory.
func startClient(program string, s settings, password, symbol, dir string) (*client, error) {
	file, err := s.write(dir)
	if err != nil {
		return nil, err
	}
	c := &client{engine: filepath.Base(program), sender: s.sender}
	c.cmd = exec.Command(program, "--settings", file, "--username", s.sender, "--password", password, "--symbol", symbol)
	c.cmd.Env = append(os.Environ(), s.environment()...)
	c.cmd.Stderr = os.Stderr
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c.in, err = c.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	c.out = bufio.NewReader(out)
	return c, c.cmd.Start()
}

func (c *client) String() string { return c.sender + " (" + c.engine + ")" }

func (c *client) kill() {
	_ = c.cmd.Process.Kill()
	_ = c.cmd.Wait()
}

// read decodes and returns the client's next line of JSON. QuickFIX prints other lines during a TLS
// handshake.
func (c *client) read(into any) ([]byte, error) {
	for {
		line, err := c.out.ReadBytes('\n')
		if err != nil {
			return nil, fmt.Errorf("%v said nothing: %w", c, err)
		}
		if bytes.HasPrefix(line, []byte("{")) {
			return line, json.Unmarshal(line, into)
		}
	}
}

// ask returns the client's progress. After the word "stop", the client enters no more orders.
func (c *client) ask(word string) (p progress, err error) {
	if _, err := fmt.Fprintln(c.in, word); err != nil {
		return p, fmt.Errorf("%v has ended: %w", c, err)
	}
	_, err = c.read(&p)
	return p, err
}

// await asks with a word until the client's progress meets a condition, and returns that progress.
func (c *client) await(word, what string, holds func(progress) bool) (p progress, err error) {
	met := eventually(func() bool {
		p, err = c.ask(word)
		return err != nil || holds(p)
	})
	if !met {
		return p, fmt.Errorf("%v did not %s in %v: %+v", c, what, waitTimeout, p)
	}
	return p, err
}

// result prints and returns the result of a client whose input has been closed.
func (c *client) result() (s seen, err error) {
	line, err := c.read(&s)
	if err != nil {
		return s, err
	}
	fmt.Print(string(line))
	_, err = c.read(&s.fills)
	return s, err
}

// faults returns the number of faults in a result.
func (s seen) faults() int {
	n := len(s.Unanswered) + len(s.Doubled) + len(s.TooLow) + len(s.Holes) + len(s.Reused) + len(s.Cancelled)
	if s.New == 0 || s.Sent != s.New+s.Rejected {
		n++
	}
	return n
}
