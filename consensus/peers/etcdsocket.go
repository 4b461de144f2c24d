package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// messageHead is the size of the big-endian length that precedes each message on a socket. The
// message itself is in the protobuf encoding of etcd's Raft library.
const messageHead = 4

// connect makes a member use the sockets for its messages. It calls the callback when a socket is
// closed or has invalid data.
func (m *etcdMember) connect(sockets map[uint64]net.Conn, ended func()) {
	var buf []byte
	m.send = func(msg *raftpb.Message) {
		c := sockets[msg.GetTo()]
		if c == nil {
			return // followers have no sockets to each other, and need none
		}
		var err error
		if buf, err = (proto.MarshalOptions{}).MarshalAppend(append(buf[:0], 0, 0, 0, 0), msg); err != nil {
			panic(err)
		}
		binary.BigEndian.PutUint32(buf, uint32(len(buf)-messageHead))
		_, _ = c.Write(buf) // the reader notices a broken socket
	}
	for _, c := range sockets {
		go func() {
			m.read(c)
			ended()
		}()
	}
}

func (m *etcdMember) read(c net.Conn) {
	in := bufio.NewReaderSize(c, 1<<16)
	var head [messageHead]byte
	for {
		if _, err := io.ReadFull(in, head[:]); err != nil {
			return
		}
		b := make([]byte, binary.BigEndian.Uint32(head[:]))
		if _, err := io.ReadFull(in, b); err != nil {
			return
		}
		msg := &raftpb.Message{}
		if err := proto.Unmarshal(b, msg); err != nil {
			return
		}
		m.in <- msg
	}
}

// startEtcd starts a leader in this process, and each follower in its own process. They are
// connected by Unix sockets.
func startEtcd() (*etcdEngine, error) {
	dir, err := os.MkdirTemp("", "raft-peers-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "leader")
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	binary, err := os.Executable()
	if err != nil {
		return nil, err
	}
	sockets := map[uint64]net.Conn{}
	var children []*exec.Cmd
	end := func() {
		for _, c := range sockets {
			c.Close()
		}
		for _, c := range children {
			_ = c.Wait()
		}
	}
	for id := uint64(2); id <= members; id++ {
		c := exec.Command(binary, "follow", fmt.Sprint(id), path)
		c.Stderr = os.Stderr
		if err := c.Start(); err != nil {
			end()
			return nil, err
		}
		children = append(children, c)
		// The followers start one at a time, so this connection comes from the one just started.
		sockets[id], err = l.Accept()
		if err != nil {
			end()
			return nil, err
		}
	}
	e := &etcdEngine{leader: newEtcdMember(1), end: end, waits: true}
	e.leader.connect(sockets, func() {})
	return e, e.lead()
}

// follow runs a follower's process until its socket to the leader is closed.
func follow(id uint64, path string) error {
	c, err := net.Dial("unix", path)
	if err != nil {
		return err
	}
	m := newEtcdMember(id)
	m.connect(map[uint64]net.Conn{1: c}, func() { close(m.quit) })
	m.run(never, nil)
	return nil
}
