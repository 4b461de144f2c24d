package disk

import (
	"errors"
	"os"
	"path/filepath"
)

// Replace gives a file new contents, which only its owner may read. A reader sees the old contents
// or the new ones, never a part, also after a power cut. The temporary file has the same name with
// a dot before it, so calls for one path must not overlap.
func Replace(path string, text []byte) error {
	dir := filepath.Dir(path)
	temporary := filepath.Join(dir, "."+filepath.Base(path))
	_ = os.Remove(temporary) // An earlier call may have been cut short.
	f, err := os.OpenFile(temporary, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(temporary)
	_, err = f.Write(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	return SyncDir(dir)
}
