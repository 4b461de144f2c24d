package journal

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"exchange/internal/disk"

	"golang.org/x/sys/unix"
)

// A killed replica leaves its ring, the buffer of unsynced records, in shared memory for its next
// start. If its directory is removed instead, that memory would stay allocated until the host
// restarts. So each ring stores the path of its directory, and Sweep removes the rings whose
// directories are gone.

const (
	memoryPattern = "exchange-journal-*"
	// ringHome is the offset of two strings in the first page of a journal's shared memory (its
	// ring). They are the path of the journal's directory, and the mount namespace in which that
	// path is valid. Each ends with a zero byte.
	ringHome = 1024
)

func memoryName(dir *unix.Stat_t) string {
	return filepath.Join(disk.SharedMemory(), fmt.Sprintf("exchange-journal-%x-%x", dir.Dev, dir.Ino))
}

// mountNamespace returns the name of this process's mount namespace, or "" if the system does not
// provide it.
func mountNamespace() string {
	name, _ := os.Readlink("/proc/self/ns/mnt")
	return name
}

// noteHome writes the path of a journal's directory into the journal's shared memory, the argument
// ring. If the path is too long, it writes nothing, and Sweep never removes that memory.
func noteHome(ring []byte, dir string) {
	at := ring[ringHome:ringPage]
	clear(at)
	dir, err := filepath.Abs(dir)
	if text := dir + "\x00" + mountNamespace() + "\x00"; err == nil && len(text) <= len(at) {
		copy(at, text)
	}
}

// Sweep removes the shared memory of killed replicas whose directories are gone.
func Sweep() {
	names, _ := filepath.Glob(filepath.Join(disk.SharedMemory(), memoryPattern))
	for _, name := range names {
		f, err := os.OpenFile(name, os.O_RDONLY|unix.O_NOFOLLOW, 0)
		if err != nil {
			continue
		}
		// A new directory may have the inode number of a removed one, and its replica may be about
		// to use this file. The exclusive lock keeps that replica from opening the file meanwhile.
		if unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil && isOrphaned(f) {
			_ = os.Remove(name) // this fails if the file belongs to another user
		}
		f.Close()
	}
}

// isOrphaned reports whether f is the shared memory of a journal whose directory is known to be
// gone.
func isOrphaned(f *os.File) bool {
	name, home := f.Name(), homeOf(f)
	if home == "" || ownsRing(home, name) {
		return false
	}
	beside, err := os.ReadDir(filepath.Dir(home))
	for _, d := range beside { // an operator may only have renamed the directory, to examine it
		if ownsRing(filepath.Join(filepath.Dir(home), d.Name()), name) {
			return false
		}
	}
	return err == nil || errors.Is(err, fs.ErrNotExist)
}

// homeOf returns the path of the journal directory that the shared memory f belongs to. It returns
// "" if f contains no path, or if the path is from another mount namespace.
func homeOf(f *os.File) string {
	page := make([]byte, ringPage-ringHome)
	if _, err := f.ReadAt(page, ringHome); err != nil {
		return ""
	}
	parts := bytes.SplitN(page, []byte{0}, 3)
	if len(parts) < 3 || string(parts[1]) != mountNamespace() {
		return ""
	}
	return string(parts[0])
}

// ownsRing reports whether the shared memory file with the given name belongs to the journal in
// dir.
func ownsRing(dir, name string) bool {
	var about unix.Stat_t
	return unix.Stat(dir, &about) == nil && memoryName(&about) == name
}
