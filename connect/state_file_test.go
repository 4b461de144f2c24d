package connect

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/internal/savedstate"
)

// scanner makes the calls for a state file fail as they do while another program has it open. Its
// fields say how many more calls fail.
type scanner struct{ replaces, opens int }

func startScanner(t *testing.T) *scanner {
	s, replace, open, pause := new(scanner), replaceFile, openFile, busyPause
	t.Cleanup(func() { replaceFile, openFile, busyPause = replace, open, pause })
	busyPause = time.Nanosecond
	replaceFile = func(path string, text []byte) error {
		if s.replaces--; s.replaces >= 0 {
			return &os.LinkError{Op: "rename", New: path, Err: busyErrors[0]}
		}
		return replace(path, text)
	}
	openFile = func(path string, flag int, mode os.FileMode) (*os.File, error) {
		if s.opens--; s.opens >= 0 {
			return nil, &os.PathError{Op: "open", Path: path, Err: busyErrors[len(busyErrors)-1]}
		}
		return open(path, flag, mode)
	}
	return s
}

func TestAStateFileSurvivesAVirusScanner(t *testing.T) {
	s, path := startScanner(t), filepath.Join(t.TempDir(), "state")
	var f *stateFile
	var newest []byte
	restart := func() {
		t.Helper()
		var restored []byte
		var err error
		f, err = openStateFile(path, "S", func(state []byte) error {
			restored = state
			return nil
		})
		if err != nil || !bytes.Equal(restored, newest) {
			t.Fatalf("%d bytes are restored, error %v", len(restored), err)
		}
	}
	saved := 0
	save := func(times int) (size int64) {
		t.Helper()
		for range times {
			saved++
			newest = savedstate.Seal(bytes.Repeat([]byte{byte(saved)}, stateFileBytes/32), 0)
			if err := f.save(newest); err != nil {
				t.Fatalf("save %d: %v", saved, err)
			}
		}
		about, _ := os.Stat(path)
		return about.Size()
	}
	*s = scanner{opens: 3}
	restart()
	*s = scanner{replaces: 3, opens: 3}
	save(1)

	// A scanner may take long, so a running session must not wait until it can replace the file.
	*s = scanner{replaces: busyTries, opens: 3}
	if size := save(40); size < stateFileBytes || s.replaces != busyTries-1 {
		t.Errorf("the file has %d bytes after %d tries to replace it", size, busyTries-s.replaces)
	}
	*s = scanner{}
	if size := save(20); size > stateFileBytes {
		t.Errorf("the file still has %d bytes after the scanner has gone", size)
	}
	*s = scanner{replaces: busyTries}
	save(40)
	f.close()
	*s = scanner{}
	restart()
	defer f.close()

	*s = scanner{replaces: busyTries}
	if err := f.save(savedstate.Seal([]byte("x"), 0)); err == nil || !strings.Contains(err.Error(), "virus scanner") {
		t.Errorf("a file that stays busy: %v", err)
	}
}
