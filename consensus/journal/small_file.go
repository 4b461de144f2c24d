package journal

import (
	"errors"
	"io"
	"path/filepath"
)

// ReadFile returns the content of a small file.
func ReadFile(disk Disk, name string) ([]byte, error) {
	f, err := disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.NewSectionReader(f, 0, toEnd))
}

// WriteFile replaces a small file atomically. After a power cut, the file has either its old or its
// new content. Once WriteFile has returned nil, the new content survives a power cut.
func WriteFile(disk Disk, name string, content []byte) error {
	f, err := disk.Create(name+newSuffix, 0)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(content, 0); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := disk.Rename(name+newSuffix, name); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(name))
}
