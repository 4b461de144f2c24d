package idle

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"
)

const serving = "serve"

// answer says who answered which question.
type answer struct{ Question, Process int }

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == serving {
		_ = Serve(os.Stdin, os.Stdout, func(q int) answer { return answer{q, os.Getpid()} })
		return
	}
	os.Exit(m.Run())
}

// start gives a worker that has answered once, and its process.
func start(t *testing.T) (*Worker[int, answer], int) {
	t.Helper()
	w := &Worker[int, answer]{Command: []string{os.Args[0], serving}}
	t.Cleanup(w.Stop)
	a, err := w.Ask(1, time.Minute)
	if err != nil || a.Question != 1 || a.Process == os.Getpid() {
		t.Fatalf("%+v, %v", a, err)
	}
	return w, a.Process
}

func TestALateAnswerGoesToNobodyElse(t *testing.T) {
	w, process := start(t)
	_ = syscall.Kill(process, syscall.SIGSTOP)
	defer syscall.Kill(process, syscall.SIGCONT)
	var stopped syscall.WaitStatus
	if _, err := syscall.Wait4(process, &stopped, syscall.WUNTRACED, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Ask(2, time.Millisecond); !errors.Is(err, errLate) {
		t.Fatalf("from a process that does not run: %v", err)
	}
	if _, err := w.Ask(3, time.Minute); !errors.Is(err, errBusy) {
		t.Fatalf("behind that question: %v", err)
	}
	_ = syscall.Kill(process, syscall.SIGCONT)
	a, err := w.Ask(4, time.Minute)
	for errors.Is(err, errBusy) {
		time.Sleep(time.Millisecond)
		a, err = w.Ask(4, time.Minute)
	}
	if err != nil || a != (answer{4, process}) {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestAProcessThatDiedIsReplaced(t *testing.T) {
	w, process := start(t)
	_ = syscall.Kill(process, syscall.SIGKILL)
	if a, err := w.Ask(2, time.Minute); err == nil {
		t.Fatalf("a dead process answers %+v", a)
	}
	if a, err := w.Ask(3, time.Minute); err != nil || a.Question != 3 || a.Process == process {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestAMissingProgram(t *testing.T) {
	w := Worker[int, answer]{Command: []string{t.TempDir() + "/none"}}
	if _, err := w.Ask(1, time.Minute); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
}
