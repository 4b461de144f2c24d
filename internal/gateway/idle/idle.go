// Package idle runs work in a child process with the lowest scheduling priority, so that the work
// cannot delay orders. A low-priority thread is not enough, because the Go runtime moves goroutines
// between threads, and an unprivileged thread cannot raise its priority again.
package idle

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"sync"
	"time"
)

// Worker sends requests to a low-priority child process. The child starts at the first call of Ask,
// and ends at the latest when its parent does.
type Worker[Question, Answer any] struct {
	// Command is a program that calls Serve, with its arguments.
	Command []string

	// The mutex busy is held from a request until its answer, and guards the fields below.
	busy sync.Mutex
	// The field process is nil while no child process is running.
	process   *exec.Cmd
	questions *json.Encoder
	answers   *json.Decoder
}

// Ask returns these errors if the child process is too slow. The caller must then do the work
// itself.
var (
	errBusy = errors.New("the idle process is busy")
	errLate = errors.New("the idle process has not answered in time")
)

// Ask sends q to the child process, and waits for the answer. It returns errLate after the timeout,
// which can happen on a busy host. Until the child has answered, further calls return errBusy at
// once, so only one caller loses time.
func (w *Worker[Question, Answer]) Ask(q Question, timeout time.Duration) (Answer, error) {
	var none, answer Answer
	if !w.busy.TryLock() {
		return none, errBusy
	}
	done := make(chan error, 1)
	go func() {
		err := w.exchange(q, &answer)
		w.busy.Unlock()
		done <- err
	}()
	select {
	case err := <-done:
		return answer, err
	case <-time.After(timeout):
		return none, errLate
	}
}

// exchange sends a request to the child process and reads the answer. After an error it kills the
// child, so that the next request starts a new process.
func (w *Worker[Question, Answer]) exchange(q Question, answer *Answer) error {
	if w.process == nil {
		if err := w.start(); err != nil {
			return err
		}
	}
	err := w.questions.Encode(q)
	if err == nil {
		err = w.answers.Decode(answer)
	}
	if err != nil {
		w.end()
	}
	return err
}

// Stop kills the child process, unless a request is in progress. In that case the child ends when
// its parent does.
func (w *Worker[Question, Answer]) Stop() {
	if w.busy.TryLock() {
		defer w.busy.Unlock()
		w.end()
	}
}

func (w *Worker[Question, Answer]) end() {
	if w.process != nil {
		_ = w.process.Process.Kill()
		_ = w.process.Wait()
		w.process = nil
	}
}

func (w *Worker[Question, Answer]) start() error {
	process := exec.Command(w.Command[0], w.Command[1:]...)
	process.SysProcAttr = endsWithParent()
	in, err := process.StdinPipe()
	if err != nil {
		return err
	}
	out, err := process.StdoutPipe()
	if err != nil {
		in.Close()
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	w.process, w.questions, w.answers = process, json.NewEncoder(in), json.NewDecoder(out)
	return nil
}

// Serve is the main function of the child process. It drops to the lowest priority, and answers
// each request by calling work, until its input ends.
func Serve[Question, Answer any](in io.Reader, out io.Writer, work func(Question) Answer) error {
	lower()
	for questions, answers := json.NewDecoder(in), json.NewEncoder(out); questions.More(); {
		var q Question
		if err := questions.Decode(&q); err != nil {
			return err
		}
		if err := answers.Encode(work(q)); err != nil {
			return err
		}
	}
	return nil
}
