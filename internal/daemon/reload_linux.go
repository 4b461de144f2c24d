package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// A signal has no answer, so a replica also takes reloads at a Unix socket. A connection is the
// request, and the answer is a Reloaded in JSON. The socket is abstract, and is named by the
// process id. So a caller finds it whatever the edited file says, and needs no valid certificate.

const (
	// reloadTimeout is how long a caller waits for the answer. systemd waits for 90 s.
	reloadTimeout = time.Minute
	// maxReloadAnswer bounds the answer, in bytes.
	maxReloadAnswer = 16 << 20
	// acceptPause is the pause after a failed accept, as when the process has no free descriptor.
	acceptPause = 100 * time.Millisecond
)

func reloadSocket(pid int) *net.UnixAddr {
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprint("@exchange-reload-", pid)}
}

// listenForReloads answers one caller at a time, until the process ends.
func listenForReloads(reload func() Reloaded) error {
	listener, err := net.ListenUnix("unix", reloadSocket(os.Getpid()))
	if err != nil {
		return err
	}
	go func() {
		for {
			if caller, err := listener.AcceptUnix(); err == nil {
				answerReload(caller, reload)
			} else {
				time.Sleep(acceptPause)
			}
		}
	}()
	return nil
}

// answerReload reloads for the users who could also send the signal.
func answerReload(caller *net.UnixConn, reload func() Reloaded) {
	defer caller.Close()
	result := Reloaded{Refused: "only root and the replica's user may reload it"}
	if peer, err := peerOf(caller); err == nil && (peer.Uid == 0 || int(peer.Uid) == os.Geteuid()) {
		result = reload()
	}
	// If the caller is gone, the server log still has the result.
	_ = caller.SetDeadline(time.Now().Add(reloadTimeout))
	_ = json.NewEncoder(caller).Encode(result)
}

// Reload asks the replica with a process id to reload its file, and waits for the result.
func Reload(pid int) (result Reloaded, err error) {
	replica, err := net.DialUnix("unix", nil, reloadSocket(pid))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return result, ErrNoReloadSocket
	}
	if err != nil {
		return result, err
	}
	defer replica.Close()
	peer, err := peerOf(replica)
	if err != nil {
		return result, err
	}
	if int(peer.Pid) != pid { // Any process can take the name of an abstract socket.
		return result, ErrNoReloadSocket
	}
	_ = replica.SetDeadline(time.Now().Add(reloadTimeout)) // If this fails, reading fails too.
	err = json.NewDecoder(io.LimitReader(replica, maxReloadAnswer)).Decode(&result)
	return result, err
}

// peerOf returns the process at the other end of a connection.
func peerOf(conn *net.UnixConn) (peer *syscall.Ucred, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	closed := raw.Control(func(fd uintptr) {
		peer, err = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	})
	return peer, errors.Join(closed, err)
}
