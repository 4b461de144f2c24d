package disk

import (
	"errors"
	"io/fs"
	"os"
)

// Files in shared memory survive the process that has mapped them, but never a power cut. macOS has
// no directory for such files. A mapped file on a disk survives its process too, but a power cut
// can leave any mix of its old and new pages. So an ordinary directory can be a substitute only if
// a parent process empties it before starting its first child: that parent ends with the power too.

const systemSharedMemory = "/dev/shm"

// SubstituteVariable is the environment variable in which such a parent names the directory. The
// variable has no effect on a system that has shared memory.
const SubstituteVariable = "EXCHANGE_PARENTS_MEMORY"

// HasSharedMemory reports whether the system has a directory for files in shared memory.
func HasSharedMemory() bool {
	_, err := os.Stat(systemSharedMemory)
	return !errors.Is(err, fs.ErrNotExist)
}

// SharedMemory returns the directory for files in shared memory, or the parent's substitute. The
// directory does not exist if there is neither.
func SharedMemory() string {
	if dir := os.Getenv(SubstituteVariable); dir != "" && !HasSharedMemory() {
		return dir
	}
	return systemSharedMemory
}
