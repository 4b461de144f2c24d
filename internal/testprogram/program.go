// Package testprogram gives tests the project's programs as real processes: it builds them, finds
// ports for their clusters, and sees that no process outlives the test that started it.
package testprogram

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"exchange/internal/localcluster"
)

// builtIn names the variable with a directory in which CI has built the programs already.
const builtIn = "EXCHANGE_PROGRAMS"

// Main is the TestMain of a package whose tests run a program of cmd/. It sets path to the program
// before it runs them. Go's cache forgets their results when the program's source changes.
func Main(m *testing.M, name string, path *string) {
	// Under nohup, and in the background of a script, the tests ignore these signals. The processes
	// that they start would inherit that, unless there is a handler.
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
	dir := os.Getenv(builtIn)
	if dir == "" {
		dir = build(name)
		defer os.RemoveAll(dir)
	}
	*path = filepath.Join(dir, name)
	m.Run()
	if err := dependOnSources(name); err != nil {
		panic(fmt.Errorf("note the source files of %s: %w", name, err))
	}
}

// build builds a program into a new directory, or ends the process. Like go test, it leaves out the
// information for debuggers, which takes much of the linker's time.
func build(name string) (dir string) {
	dir, err := os.MkdirTemp("", name+"-test-")
	if err == nil {
		c := exec.Command("go", "build", "-ldflags=-w", "-o", dir, "exchange/cmd/"+name)
		c.Stdout, c.Stderr = os.Stderr, os.Stderr
		err = c.Run()
	}
	if err != nil {
		os.RemoveAll(dir)
		fmt.Fprintf(os.Stderr, "build %s: %v\n", name, err)
		os.Exit(1)
	}
	return dir
}

// stopPatience is how long an interrupted process may take to end before it is killed.
const stopPatience = time.Minute

// Command is exec.CommandContext for a process that has processes and files of its own to put away,
// such as a demo. It gets SIGINT when the context ends. On Linux it gets SIGTERM if the test's
// process dies, also by kill -9 or by the timeout of go test.
func Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, program, args...)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay, c.SysProcAttr = stopPatience, endsWithParent()
	return c
}

// ports are above those of the programs' own clusters, and below those that the system gives to
// connections. A test reserves the last port of its hundred, because a demo needs the first.
var ports = localcluster.Ports{From: 30099, To: 32700}

// BasePort returns the first of a hundred ports that are free on all the hosts, and that no other
// test gets until this one ends. The last port is taken.
func BasePort(t testing.TB, hosts ...string) int {
	t.Helper()
	var base int
	reserved, err := ports.Reserve(0, func(last int) (addresses []string) {
		base = last - 99
		for _, host := range hosts {
			for port := base; port < last; port++ {
				addresses = append(addresses, fmt.Sprintf("%s:%d", host, port))
			}
		}
		return addresses
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reserved.Close() })
	return base
}
