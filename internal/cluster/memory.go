package cluster

import (
	"fmt"
	"os"
	"path/filepath"

	"exchange/internal/cli/outfile"
	"exchange/internal/disk"
)

// A journal keeps its unsynced entries in shared memory. Without that memory, a killed replica
// looks like one whose host has lost power, and the market waits for `exchange recover` after most
// replicas were killed at once. So on a system without shared memory, such as macOS, the cluster
// gives its replicas a directory as a substitute (see disk.SubstituteVariable).

// memoryName is that directory's name in the cluster's directory.
const memoryName = "cluster.memory"

// makeSubstituteMemory makes the directory anew, if the system needs it. The files of an earlier
// cluster must go, because the power may have failed since. No replica may run.
func (c *Cluster) makeSubstituteMemory() error {
	if disk.HasSharedMemory() {
		return nil
	}
	err := removeSubstituteMemory(c.dir)
	if err == nil {
		err = os.Mkdir(filepath.Join(c.dir, memoryName), 0o700)
	}
	if err != nil {
		return fmt.Errorf("directory %s: %w", c.dir, outfile.Reason(err))
	}
	return nil
}

func removeSubstituteMemory(dir string) error { return os.RemoveAll(filepath.Join(dir, memoryName)) }

// substituteMemory returns the environment variable that names the directory to a replica.
func (c *Cluster) substituteMemory() string {
	return disk.SubstituteVariable + "=" + filepath.Join(c.dir, memoryName)
}

// journalSharedBytes is a little more than the shared memory of a demo's journal.
const journalSharedBytes = 4<<20 + 64<<10

// checkSharedMemory warns if the journals do not fit into /dev/shm.
func (c *Cluster) checkSharedMemory() {
	needed := uint64(c.options.members()) * journalSharedBytes
	free, size, err := disk.Space(disk.SharedMemory())
	if err != nil || size == 0 || free >= needed || c.base.JournalDir() == "" {
		return
	}
	c.options.Notice(fmt.Sprintf("/dev/shm has %d MiB free, and the journals need %d MiB. If most replicas are "+
		"killed at once, the market may wait for exchange recover; enlarge /dev/shm (docker run --shm-size)",
		free>>20, needed>>20+1))
}
