//go:build linux && (amd64 || arm64)

package shm

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// clusterHash stands for a cluster's directory: for its device and inode, since one path leads to
// different directories in different mount namespaces, and different paths to one.
type clusterHash [16]byte

// cluster is the directory, held open: so its inode's number cannot pass to another directory while
// we live.
//
// In it each process holds a lock on the byte that its id numbers. The system drops the lock with
// the process, and it is seen from other namespaces.
type cluster struct {
	hash clusterHash
	dir  int
	path string
}

func openCluster(path string) (*cluster, error) {
	dir, err := unix.Open(path, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("shm: cluster directory %s: %w: create it first", path, err)
	}
	var st unix.Stat_t
	if err := unix.Fstat(dir, &st); err != nil {
		unix.Close(dir)
		return nil, fmt.Errorf("shm: cluster directory %s: %w", path, err)
	}
	var identity [16]byte
	binary.LittleEndian.PutUint64(identity[:], uint64(st.Dev))
	binary.LittleEndian.PutUint64(identity[8:], st.Ino)
	sum := sha256.Sum256(identity[:])
	return &cluster{hash: clusterHash(sum[:16]), dir: dir, path: path}, nil
}

// name is the abstract socket where the process with this id listens.
func (h clusterHash) name(id rdmaio.NodeID) *unix.SockaddrUnix {
	return &unix.SockaddrUnix{Name: fmt.Sprintf("@exchange-shm-%s-%d", hex.EncodeToString(h[:]), id)}
}

// enter takes the id's lock. It fails if a process has it that our network namespace does not show:
// others are refused by the name of their socket.
func (c *cluster) enter(id rdmaio.NodeID) error {
	lock := unix.Flock_t{Type: unix.F_RDLCK, Start: int64(id), Len: 1}
	if unix.FcntlFlock(uintptr(c.dir), unix.F_OFD_SETLK, &lock) != nil {
		return nil // a file system without locks: then nobody is found by them either
	}
	if c.has(id) {
		return fmt.Errorf("shm: process %d of the cluster in %s is already running in another network namespace: stop it first", id, c.path)
	}
	return nil
}

// has reports whether a process of this host, other than this one, has the id.
func (c *cluster) has(id rdmaio.NodeID) bool {
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: int64(id), Len: 1}
	return unix.FcntlFlock(uintptr(c.dir), unix.F_OFD_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// leave drops the lock at once, also where a child that is just being started holds the directory
// open.
func (c *cluster) leave() {
	_ = unix.FcntlFlock(uintptr(c.dir), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK})
	unix.Close(c.dir)
}

// Why a process is not found under its name.
var (
	errNobody    = errors.New("it is not running")
	errElsewhere = errors.New("it runs in another network namespace, where it cannot be reached: " +
		"run all processes of the cluster in one (containers: with --network host or container:NAME), or use a transport that needs none, such as tcp")
)

// errPIDNamespace: the kernel can show a process of another PID namespace by its socket since Linux
// 6.5.
var errPIDNamespace = errors.New("it runs in another PID namespace, which this kernel cannot watch from here (" + kernel() + "): " +
	"take Linux 6.5 or later, run all processes of the cluster in one (containers: with --pid host or " +
	"container:NAME), or use another transport, such as tcp")

// watchPeer gives a descriptor that tells of the death of the process that listens at the other
// end: of that very process, whatever its number is here, or whoever has it next.
func watchPeer(socket int, cred *unix.Ucred) (pidfd int, err error) {
	if pidfd, err = unix.GetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_PEERPIDFD); !errors.Is(err, unix.ENOPROTOOPT) {
		return pidfd, err
	}
	if cred.Pid == 0 {
		return -1, errPIDNamespace
	}
	// The welcome that follows comes from the process that this names, so its number had not passed
	// to another one yet.
	return unix.PidfdOpen(int(cred.Pid), 0)
}
