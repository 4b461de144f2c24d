//go:build long && power

package endtoend

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/testnet"

	"golang.org/x/sys/unix"
)

// outerMounts names the variable that tells a test's child process which mount namespace its
// parent has. The child mounts nothing unless its own namespace is another one.
const outerMounts = "EXCHANGE_POWER_OUTER_MOUNTS"

// fileSystem says how to make and mount a file system. The options keep the file system from
// writing anything early, so that a power cut loses as much as it may.
type fileSystem struct {
	name, mountOptions string
	makeFlags          []string
}

var fileSystems = []fileSystem{
	{"ext4", "loop,commit=600,noauto_da_alloc,noinit_itable",
		[]string{"-m", "0", "-b", "4096", "-E", "lazy_journal_init=1,nodiscard"}},
	{"xfs", "loop", nil},
}

// onEachFileSystem runs a test once for each file system, by inNamespaces.
func onEachFileSystem(t *testing.T, test func(*testing.T, fileSystem)) {
	for _, fs := range fileSystems {
		t.Run(fs.name, func(t *testing.T) {
			needFileSystem(t, fs)
			inNamespaces(t, func() { test(t, fs) })
		})
	}
}

// inNamespaces runs a test in a child process with its own mounts, network and /dev/shm. So its
// mounts and loop devices end with it, even if it is killed.
func inNamespaces(t *testing.T, test func()) {
	mounts, err := os.Readlink("/proc/self/ns/mnt")
	noError(t, err)
	switch os.Getenv(outerMounts) {
	case "":
		runInNamespaces(t, mounts)
	case mounts:
		t.Fatalf("%s is set, but this process has no mount namespace of its own", outerMounts)
	default:
		noError(t, unix.Mount("shm", "/dev/shm", "tmpfs", 0, ""))
		runTool(t, "ip", "link", "set", "lo", "up")
		test()
	}
}

// needFileSystem skips XFS on a host that lacks it. A test never passes without ext4.
func needFileSystem(t *testing.T, fs fileSystem) {
	_, err := exec.LookPath("mkfs." + fs.name)
	known, _ := os.ReadFile("/proc/filesystems")
	if fs.name == "xfs" && (err != nil || !strings.Contains(string(known), "\txfs\n")) {
		t.Skip("this host has no mkfs.xfs, or its kernel has not loaded XFS")
	}
}

// runInNamespaces runs the current test in a child process. Go makes the child's mounts private.
func runInNamespaces(t *testing.T, mounts string) {
	runtime.LockOSThread() // The kernel takes the end of this thread for the parent's death.
	defer runtime.UnlockOSThread()
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	child := exec.Command(os.Args[0], "-test.v", "-test.timeout=15m", "-test.run="+pattern,
		fmt.Sprint("-power-seed=", *powerSeed))
	child.Env = append(os.Environ(), outerMounts+"="+mounts, "EXCHANGE_PROGRAMS="+filepath.Dir(program),
		"TMPDIR="+t.TempDir())
	child.SysProcAttr = &syscall.SysProcAttr{
		Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	out, err := child.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("-power-seed %d: %v\n%s", *powerSeed, err, out)
	}
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, "_test.go:") {
			t.Log(strings.TrimSpace(line))
		}
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func runTool(t *testing.T, name string, args ...string) {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v: %s", name, args, err, out)
	}
}

// loopDisk is a file system on a loop device, which can lose power and run full.
type loopDisk struct {
	t          *testing.T
	fs         fileSystem
	dir, image string
	wasFilled  bool
}

// loopDiskBytes is above the 1 GiB that a replica wants free for old ids. The image is sparse.
const loopDiskBytes = 2 << 30

func newLoopDisk(t *testing.T, fs fileSystem) *loopDisk {
	home, err := filepath.EvalSymlinks(t.TempDir())
	noError(t, err)
	d := &loopDisk{t: t, fs: fs, dir: filepath.Join(home, "disk"), image: filepath.Join(home, "image")}
	noError(t, os.Mkdir(d.dir, 0o700))
	noError(t, os.WriteFile(d.image, nil, 0o600))
	noError(t, os.Truncate(d.image, loopDiskBytes))
	runTool(t, "mkfs."+fs.name, append(fs.makeFlags, "-q", d.image)...)
	d.mount()
	t.Cleanup(d.unmount)
	return d
}

func (d *loopDisk) mount() {
	runTool(d.t, "mount", "-t", d.fs.name, "-o", d.fs.mountOptions, d.image, d.dir)
}

// unmount waits for the keeper of a killed replica, which holds the replica's files a little
// longer. The loop device is freed with its mount.
func (d *loopDisk) unmount() {
	var err error
	testnet.Until(d.t, func() bool {
		err = unix.Unmount(d.dir, 0)
		return !errors.Is(err, unix.EBUSY)
	}, "%s stays busy", d.dir)
	noError(d.t, err)
}

// openRoot opens the disk's root directory. It fails unless the open directory is on the loop
// device with this disk's image, so no other file system is ever shut down or filled.
func (d *loopDisk) openRoot() *os.File {
	root, err := os.Open(d.dir)
	noError(d.t, err)
	var stat unix.Stat_t
	noError(d.t, unix.Fstat(int(root.Fd()), &stat))
	device := fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(uint64(stat.Dev)), unix.Minor(uint64(stat.Dev)))
	backing, err := os.ReadFile(device + "/loop/backing_file")
	if err != nil || strings.TrimSpace(string(backing)) != d.image {
		root.Close()
		d.t.Fatalf("%s is not on the loop device of %s: %q, %v", d.dir, d.image, backing, err)
	}
	return root
}

// Both ext4 and XFS know the ioctl FS_IOC_SHUTDOWN. With this flag it writes neither data nor the
// file system's own log, so the disk keeps only what was synced or written back.
const (
	shutdownIoctl   = 0x8004587d
	withoutLogFlush = 2
)

// cutPower stops the processes, drops all unsynced writes of the disks, kills the processes and
// mounts the disks again. signal sends a signal to the processes, and wait waits for their end.
func cutPower(t *testing.T, disks []*loopDisk, signal func(syscall.Signal), wait func()) {
	var roots []*os.File
	for _, d := range disks {
		roots = append(roots, d.openRoot())
	}
	signal(syscall.SIGSTOP) // A host without power cannot react to the errors of its disk.
	var err error
	for _, root := range roots {
		err = errors.Join(err, unix.IoctlSetPointerInt(int(root.Fd()), shutdownIoctl, withoutLogFlush), root.Close())
	}
	signal(syscall.SIGKILL)
	wait()
	noError(t, err)
	for _, d := range disks {
		d.unmount()
		d.mount()
	}
	// A journal keeps its unsynced entries in shared memory, which a power cut empties too.
	memory, err := filepath.Glob("/dev/shm/*")
	noError(t, err)
	for _, name := range memory {
		noError(t, os.RemoveAll(name))
	}
}

func (d *loopDisk) filler() string { return filepath.Join(d.dir, "filler") }

// fill takes all free blocks. A further call takes those that were freed meanwhile.
func (d *loopDisk) fill() {
	defer d.openRoot().Close()
	d.wasFilled = true
	f, err := os.OpenFile(d.filler(), os.O_CREATE|os.O_WRONLY, 0o600)
	noError(d.t, err)
	defer f.Close()
	for _, step := range []int64{64 << 20, 1 << 20, 4096} {
		for err = nil; err == nil || errors.Is(err, unix.EINTR); {
			info, statErr := f.Stat()
			noError(d.t, statErr)
			err = unix.Fallocate(int(f.Fd()), 0, info.Size(), step)
		}
		if !errors.Is(err, unix.ENOSPC) {
			d.t.Fatalf("fill %s: %v", d.dir, err)
		}
	}
}

// fillUpTo takes all but so many free bytes.
func (d *loopDisk) fillUpTo(free int64) {
	root := d.openRoot()
	defer root.Close()
	var space unix.Statfs_t
	noError(d.t, unix.Fstatfs(int(root.Fd()), &space))
	f, err := os.Create(d.filler())
	noError(d.t, err)
	defer f.Close()
	noError(d.t, unix.Fallocate(int(f.Fd()), 0, 0, int64(space.Bavail)*space.Bsize-free))
}

// free gives the blocks back. XFS frees those of a removed file only later, so it truncates.
func (d *loopDisk) free() { noError(d.t, os.Truncate(d.filler(), 0)) }

// The other tests prove nothing if a cut keeps what was not synced.
func TestPowerCutLosesWhatWasNotSynced(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		d := newLoopDisk(t, fs)
		f, err := os.OpenFile(filepath.Join(d.dir, "file"), os.O_CREATE|os.O_WRONLY, 0o600)
		noError(t, err)
		_, first := f.WriteString("synced")
		synced := f.Sync()
		_, second := f.WriteString(", and not synced")
		noError(t, errors.Join(first, synced, second, f.Close()))
		cutPower(t, []*loopDisk{d}, func(syscall.Signal) {}, func() {})
		text, err := os.ReadFile(f.Name())
		if string(text) != "synced" {
			t.Errorf("after the cut the file has %q, %v", text, err)
		}
	})
}
