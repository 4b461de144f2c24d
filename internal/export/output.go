package export

import (
	"io"
	"os"

	"exchange/internal/disk"
)

// syncEvery bounds what an export has written and not synced, in bytes. A replica's sync on the
// same file system may have to wait for all of that.
const syncEvery = 4 << 20

// syncingWriter syncs a regular file while it is written.
type syncingWriter struct {
	out      io.Writer
	file     *os.File // nil: out is a pipe, a terminal or no file at all
	unsynced int
}

func newSyncingWriter(out io.Writer) *syncingWriter {
	w := &syncingWriter{out: out}
	if f, is := out.(*os.File); is {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			w.file = f
		}
	}
	return w
}

func (w *syncingWriter) Write(b []byte) (int, error) {
	n, err := w.out.Write(b)
	w.unsynced += n
	if err == nil && w.unsynced >= syncEvery {
		err = w.sync()
	}
	return n, err
}

// sync also finds a full disk that a file system reports late.
func (w *syncingWriter) sync() error {
	w.unsynced = 0
	if w.file == nil {
		return nil
	}
	defer disk.DropCache(w.file)
	return disk.Sync(w.file)
}
