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

// clusterHash identifies a cluster by the device and inode of its directory. The path is not
// suitable: one path can name different directories in different mount namespaces, and different
// paths can name one directory.
type clusterHash [16]byte

// cluster is the cluster's directory. The process keeps it open, so that the system cannot give its
// inode number to another directory.
//
// Each process locks the byte of the directory whose offset is the process's id. The lock is
// visible from other namespaces, and the system releases it when the process dies.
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

// name returns the address of the abstract socket on which the process with this id listens.
func (h clusterHash) name(id rdmaio.NodeID) *unix.SockaddrUnix {
	return &unix.SockaddrUnix{Name: fmt.Sprintf("@exchange-shm-%s-%d", hex.EncodeToString(h[:]), id)}
}

// enter takes a shared lock for the id, and fails if another process holds that lock too. Such a
// process must be in another network namespace, because otherwise the function listen would already
// have failed. If the lock cannot be taken at all, enter skips the check and returns nil.
func (c *cluster) enter(id rdmaio.NodeID) error {
	lock := unix.Flock_t{Type: unix.F_RDLCK, Start: int64(id), Len: 1}
	if unix.FcntlFlock(uintptr(c.dir), unix.F_OFD_SETLK, &lock) != nil {
		return nil // the file system has no locks, so this check is not possible
	}
	if c.has(id) {
		return fmt.Errorf("shm: process %d of the cluster in %s is already running in another network namespace: "+
			"stop it first", id, c.path)
	}
	return nil
}

// has reports whether another process on this host holds the lock for the id.
func (c *cluster) has(id rdmaio.NodeID) bool {
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: int64(id), Len: 1}
	return unix.FcntlFlock(uintptr(c.dir), unix.F_OFD_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// leave releases the lock and closes the directory. Closing alone would not release the lock while
// a child process that is just starting still has a copy of the descriptor.
func (c *cluster) leave() {
	_ = unix.FcntlFlock(uintptr(c.dir), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK})
	unix.Close(c.dir)
}

// These errors explain why no process listens on a peer's socket.
var (
	errNobody    = errors.New("it is not running")
	errElsewhere = errors.New("it runs in another network namespace, where it cannot be reached: " +
		"run all processes of the cluster in one (containers: with --network host or container:NAME), " +
		"or use a transport that needs none, such as tcp")
)

// errPIDNamespace means that the peer is in another PID namespace, and that the kernel is too old
// to give a pidfd for it. SO_PEERPIDFD needs Linux 6.5.
var errPIDNamespace = errors.New("it runs in another PID namespace, which this kernel cannot watch from here (" +
	kernel() + "): take Linux 6.5 or later, " +
	"run all processes of the cluster in one (containers: with --pid host or " +
	"container:NAME), or use another transport, such as tcp")

// watchPeer returns a pidfd for the process at the other end of the socket. The pidfd becomes
// readable when exactly that process exits, even if its pid is later reused.
func watchPeer(socket int, cred *unix.Ucred) (pidfd int, err error) {
	if pidfd, err = unix.GetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_PEERPIDFD); !errors.Is(err, unix.ENOPROTOOPT) {
		return pidfd, err
	}
	if cred.Pid == 0 {
		return -1, errPIDNamespace
	}
	// An older kernel gives a pidfd only for a pid. If the peer has died, its pid may belong to
	// another process by now. But a connection is used only if the peer answers the handshake
	// (msgWelcome) after this call. That answer proves that the peer was still alive here, and so
	// had that pid.
	return unix.PidfdOpen(int(cred.Pid), 0)
}
