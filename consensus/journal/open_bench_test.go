package journal

import (
	"os"
	"testing"
)

func benchmarkDir(b *testing.B) string {
	dir := os.Getenv("JOURNAL_DIR")
	if dir == "" {
		return b.TempDir()
	}
	dir, err := os.MkdirTemp(dir, "bench")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// BenchmarkOpen opens and closes a journal with the default options.
func BenchmarkOpen(b *testing.B) {
	dir := benchmarkDir(b)
	for b.Loop() {
		j, err := Open(dir, Options{})
		if err != nil {
			b.Fatal(err)
		}
		if err := j.Close(); err != nil {
			b.Fatal(err)
		}
	}
}
