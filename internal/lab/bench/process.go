package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"exchange/internal/wait"
)

// Hidden commands of the exchange program, which the benchmarks start as their other processes.
const (
	rdmaCommand       = "bench-rdma-peer"
	nodeCommand       = "bench-node-peer"
	durabilityCommand = "bench-durability-peer"
	echoCommand       = "bench-echo-peer"
	durableCommand    = "bench-durable-echo-peer"
	wsCommand         = "bench-ws-clients"
)

// Processes are the hidden commands by name. Each takes its settings as JSON, and answers lines of
// its input until that ends.
var Processes = map[string]func(settings string, in io.Reader, out io.Writer) error{
	rdmaCommand:       decoding(runRDMAPeer),
	nodeCommand:       decoding(runNode),
	durabilityCommand: decoding(runDurabilityPeer),
	echoCommand:       decoding(runEcho),
	durableCommand:    decoding(runDurableEcho),
	wsCommand:         decoding(runWSClients),
}

func decoding[S any](run func(S, io.Reader, io.Writer) error) func(string, io.Reader, io.Writer) error {
	return func(text string, in io.Reader, out io.Writer) error {
		var settings S
		if err := json.Unmarshal([]byte(text), &settings); err != nil {
			return fmt.Errorf("settings: %w; only exchange bench starts this command", err)
		}
		return run(settings, in, out)
	}
}

// process is another process of a benchmark. It is asked by lines on its standard input.
type process struct {
	cmd  *exec.Cmd
	in   io.WriteCloser
	out  *bufio.Reader
	name string
}

// start starts one of the Processes.
func (s Setup) start(name, command string, settings any) (*process, error) {
	text, err := json.Marshal(settings)
	if err != nil {
		return nil, err
	}
	return startProgram(name, s.Binary, command, string(text))
}

func startProgram(name, program string, args ...string) (p *process, err error) {
	p = &process{cmd: exec.Command(program, args...), name: name}
	p.cmd.Stderr = os.Stderr
	p.in, err = p.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewReader(out)
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	return p, nil
}

// ask sends a line and returns the answer.
func (p *process) ask(format string, args ...any) (string, error) {
	line := fmt.Sprintf(format, args...)
	_, _ = fmt.Fprintln(p.in, line) // if the process has ended, reading fails too
	answer, err := p.out.ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("%s has ended: %w", p.name, err)
	}
	if why, bad := strings.CutPrefix(answer, "error "); bad {
		return "", fmt.Errorf("%s: %s: %s", p.name, line, strings.TrimSpace(why))
	}
	return strings.TrimSpace(answer), nil
}

// get is ask for an answer in JSON.
func (p *process) get(result any, format string, args ...any) error {
	answer, err := p.ask(format, args...)
	if err == nil && json.Unmarshal([]byte(answer), result) != nil {
		return fmt.Errorf("%s answered %q", p.name, answer)
	}
	return err
}

// end ends the process, if there is one, also when it is stopped.
func (p *process) end() {
	if p != nil {
		p.in.Close()
		_ = p.cmd.Process.Signal(syscall.SIGCONT)
		defer time.AfterFunc(2*time.Second, func() { _ = p.cmd.Process.Kill() }).Stop()
		_ = p.cmd.Wait()
	}
}

// processes holds processes by their ids.
type processes [5]*process

func (all *processes) end() {
	for _, p := range all {
		p.end()
	}
}

// answer is the other side of ask and get: it answers each line with the result of do, until the
// lines end. If turn is not nil, it is called whenever no line waits.
func answer(in io.Reader, out io.Writer, do func(verb, rest string) (any, error), turn func()) {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for sc := bufio.NewScanner(in); sc.Scan(); {
			lines <- sc.Text()
		}
	}()
	for {
		line, ok := "", true
		select {
		case line, ok = <-lines:
		default:
			if turn != nil {
				turn()
				continue
			}
			line, ok = <-lines
		}
		if !ok {
			return
		}
		verb, rest, _ := strings.Cut(line, " ")
		if result, err := do(verb, rest); err != nil {
			fmt.Fprintln(out, "error", strings.ReplaceAll(err.Error(), "\n", " "))
		} else {
			_ = json.NewEncoder(out).Encode(result)
		}
	}
}

// tempDir makes a directory for one run below parent.
func tempDir(parent string) (string, error) {
	return os.MkdirTemp(parent, fmt.Sprintf("exchange-%d-bench-", os.Getuid()))
}

// buildPeer runs a compiler in a module of other people's programs. That lies at or above the
// working directory.
func buildPeer(ctx context.Context, module, compiler string, args ...string) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, module, "go.mod")); err == nil {
			break
		} else if dir == filepath.Dir(dir) {
			return fmt.Errorf("--with-peers builds them from %s: run it inside the source tree, with the Go toolchain", module)
		}
	}
	c := exec.CommandContext(ctx, compiler, args...)
	c.Dir = filepath.Join(dir, module)
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", compiler, err, out)
	}
	return nil
}

// patience bounds the wait for what must come about: an answer, a leader, a connection.
const patience = 20 * time.Second

// poll calls ok again and again until it returns true or an error.
func poll(ctx context.Context, what string, ok func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var err error
	ended := wait.Until(ctx, func() (done bool) {
		done, err = ok()
		return done || err != nil
	})
	if !ended {
		return fmt.Errorf("waited for %s in vain: %w", what, ctx.Err())
	}
	return err
}
