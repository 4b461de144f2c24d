package daemon

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
)

// If a line stayed in the queue, synctest would report a deadlock.
func TestEachLogLineIsWrittenWithoutALaterOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		q := newLogQueue(out, 4)
		defer q.close()
		for sent := range 10_000 {
			fmt.Fprintln(q, sent)
			line := make([]byte, 16)
			if n, _ := in.Read(line); string(line[:n]) != fmt.Sprintln(sent) {
				t.Fatalf("line %d is %q", sent, line[:n])
			}
		}
	})
}

func TestASlowReaderOfTheLogGetsTheNewestLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		q := newLogQueue(out, 3)
		for line := range 10 {
			fmt.Fprint(q, line)
			synctest.Wait() // the first line is being written
		}
		go func() {
			q.close()
			out.Close()
		}()
		if got, _ := io.ReadAll(in); string(got) != "0789" {
			t.Errorf("the reader gets %q", got)
		}
		fmt.Fprint(q, "late")
	})
}
