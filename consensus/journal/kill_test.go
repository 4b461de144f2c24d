package journal

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"exchange/internal/disk"
)

// appendsIn is the environment variable that gives a child process of TestKilled its journal's
// directory.
const appendsIn = "JOURNAL_TEST_APPENDS_IN"

func TestMain(m *testing.M) {
	if dir := os.Getenv(appendsIn); dir != "" {
		appendForever(dir)
	}
	os.Exit(m.Run())
}

// appendForever appends records until the process is killed, and prints the index of each.
func appendForever(dir string) {
	j, err := Open(dir, Options{SegmentBytes: 1 << 20, RingBytes: 4 << 20})
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	out := bufio.NewWriterSize(os.Stdout, 64)
	for e := (&entries{at: j.Last(), epoch: 1}); ; {
		r := e.next(fmt.Sprintf("payload of entry %d", e.at.Index+1))
		for !j.Append(r) {
			if err := j.Err(); err != nil {
				fmt.Println(err)
				os.Exit(1)
			}
		}
		fmt.Fprintln(out, e.at.Index)
	}
}

// substituteMemory gives the test and its child processes a directory in place of shared memory, if
// the system has none.
func substituteMemory(t *testing.T) { t.Setenv(disk.SubstituteVariable, t.TempDir()) }

// A process is killed repeatedly while it appends. Its journal must have every appended record.
func TestKilled(t *testing.T) {
	substituteMemory(t)
	dir := t.TempDir()
	last := uint64(0)
	for range 5 {
		run := exec.Command(os.Args[0])
		run.Env = append(os.Environ(), appendsIn+"="+dir)
		out, err := run.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := run.Start(); err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(out)
		for n := 0; lines.Scan(); n++ {
			index, err := strconv.ParseUint(strings.TrimSpace(lines.Text()), 10, 64)
			if n == 20_000 {
				_ = run.Process.Kill()
			}
			if err != nil && n < 20_000 {
				t.Fatal(lines.Text())
			}
			if err == nil && index > last { // the last line may be incomplete
				last = index
			}
		}
		_ = run.Wait()
	}
	j := open(t, dir)
	if j.Ended() != EndKilled || !j.Unbroken() || j.Volatile() != "" {
		t.Errorf("ended %v, memory %q", j.Ended(), j.Volatile())
	}
	if j.Stored() < last || last < 100_000 {
		t.Fatalf("record %d was appended, the last one there is %d", last, j.Stored())
	}
	expect(t, j, 0, j.Stored())
	if all, err := j.Verify(); err != nil || len(all) > 0 {
		t.Errorf("damage %v, error %v", all, err)
	}
}
