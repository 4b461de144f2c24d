package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"exchange/internal/localcluster"
)

// `exchange demo wait` also waits for a demo that has not started yet. A demo that has ended looks
// the same, because it removes its directory. So the demo leaves a note in the temporary directory,
// which counts for a minute. Later demos and Clean remove the note.

const endNoteLasts = time.Minute

func endNotes() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("exchange-ended-%d-", os.Getuid()))
}

// endNote returns the note's path for the directory of a demo; "": the demo has a temporary one.
func endNote(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil && dir != "" {
		dir = absolute
	}
	return endNotes() + sumOf([]byte(dir))[:16]
}

// NoteStart removes the note of an earlier demo in the directory.
func NoteStart(dir string) {
	_ = os.Remove(endNote(dir)) // there is seldom one
	removeOldEndNotes()
}

// NoteEnd notes that the demo in a directory has ended, with an error or without. A demo that ends
// well in a temporary directory leaves nothing, and so does one that found its directory in use.
func NoteEnd(dir string, failure error) {
	if dir == "" && failure == nil || errors.Is(failure, ErrRunning) {
		return
	}
	text := "the demo has ended"
	if failure != nil {
		text = "the demo has failed: " + failure.Error()
	}
	_ = localcluster.WriteNew(endNote(dir), []byte(text)) // without the note, the wait only takes longer
}

// EndNote returns what NoteEnd has just noted for a directory; nil: there is no such note.
func EndNote(dir string) error {
	path := endNote(dir)
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || time.Since(info.ModTime()) > endNoteLasts || trusted(path) != nil {
		return nil
	}
	text, _ := os.ReadFile(path)
	if len(text) == 0 {
		return nil
	}
	return errors.New(string(text))
}

func removeOldEndNotes() {
	paths, _ := filepath.Glob(endNotes() + "*")
	for _, path := range paths {
		info, err := os.Lstat(path)
		if err == nil && time.Since(info.ModTime()) > endNoteLasts {
			_ = os.Remove(path)
		}
	}
}
