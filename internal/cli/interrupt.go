package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// endSignals are the signals that end a command in order. That of a closed terminal is not among
// them under nohup.
func endSignals() []os.Signal {
	all := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}

// UntilInterrupted is for a command that has processes and files to put away: it is done when the
// user stops the command, closes its terminal, or stops reading what it prints.
func UntilInterrupted() (context.Context, context.CancelFunc) {
	ctx, cancel := signal.NotifyContext(context.Background(), endSignals()...)
	pipes := make(chan os.Signal, 1)
	signal.Notify(pipes, syscall.SIGPIPE)
	go func() {
		for {
			select {
			case <-pipes:
				if readerGone() {
					cancel()
				}
			case <-ctx.Done():
				// the signal stays taken: to put things away is not to be cut off by a last word
				// that nobody reads
				return
			}
		}
	}()
	return ctx, cancel
}

// UntilSignalled is done at SIGINT, SIGTERM or SIGHUP, also under nohup. The program replicate ends
// this way.
func UntilSignalled() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
}

// Finishing is for a drill, which can check its finished runs only when no run is under way. The
// caller starts no further run when interrupted is done, and does its work under the returned
// context. That context ends with interrupted until the caller calls hasResult. After that call, it
// ends only at a second signal, or at cancel.
func Finishing(interrupted context.Context) (work context.Context, hasResult, cancel func()) {
	work, cancel = context.WithCancel(context.WithoutCancel(interrupted))
	var worthFinishing atomic.Bool
	go func() {
		defer cancel()
		select {
		case <-interrupted.Done():
		case <-work.Done():
		}
		if work.Err() != nil || !worthFinishing.Load() {
			return
		}
		fmt.Fprintln(os.Stderr, "\nfinishing this run, and checking the results; a second Ctrl-C ends at once")
		// Programs such as timeout send one signal twice: to the process, and to its group.
		time.Sleep(100 * time.Millisecond)
		again, stop := signal.NotifyContext(work, endSignals()...)
		defer stop()
		<-again.Done()
	}()
	return work, func() { worthFinishing.Store(true) }, cancel
}

// ErrStopped ends a command that the user stopped before it had a result.
var ErrStopped = errors.New("stopped before the end")

// UnlessStopped gives ErrStopped in place of what went wrong because the user stopped the command.
func UnlessStopped(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return ErrStopped
	}
	return err
}

// readerGone tells whether nobody reads what the command prints. The signal alone does not say so:
// a socket whose other side was killed brings it too.
func readerGone() bool {
	out := []unix.PollFd{{Fd: 1}, {Fd: 2}}
	n, err := unix.Poll(out, 0)
	return err == nil && n > 0 && (out[0].Revents|out[1].Revents)&(unix.POLLERR|unix.POLLHUP) != 0
}
