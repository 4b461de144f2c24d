package store

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"exchange/kv"
	"exchange/kv/memory"
)

// link is a client's memory, and this replica's part for it. No other client can reach either.
type link struct {
	memory  *memory.Link
	conn    net.Conn
	session uint64
	next    uint64 // number of the request that comes next
	opened  bool   // the client's session was proposed
	looked  int64  // when completions were taken last
}

// end makes the client connect again.
func (l *link) end() { l.conn.Close() }

// send writes an answer that is ready in the link's memory into the client's.
func (l *link) send(number uint64, kind byte, length int) {
	if l.memory.Send(number, kind, length) != nil {
		l.end()
	}
}

// helloPatience bounds the wait for a client's first line, openPatience that until both sides can
// write.
const (
	helloPatience = 2 * time.Second
	openPatience  = 5 * time.Second
)

// Serve opens this replica's memory to a client, until the client or the lead ends.
func (a *Application) Serve(conn net.Conn) {
	_ = conn.SetReadDeadline(time.Now().Add(helloPatience))
	in := bufio.NewReaderSize(conn, kv.MaxHello)
	line, err := in.ReadSlice('\n')
	hello := kv.Hello{}
	if err != nil || json.Unmarshal(line, &hello) != nil || hello.Next == 0 {
		return
	}
	refuse := func(err error) { _, _ = io.WriteString(conn, Refusal("the leader's memory: "+err.Error())) }
	place, err := a.place(hello)
	if err != nil {
		refuse(err)
		return
	}
	defer os.Remove(place.Dir)
	m, err := memory.Open(place, memory.Replica)
	if errors.Is(err, syscall.EADDRINUSE) {
		return // another program was quicker to take the free port; the client comes again
	} else if err != nil {
		refuse(err)
		return
	}
	defer m.Close()
	l := &link{memory: m, conn: conn, session: hello.Session, next: hello.Next}
	if json.NewEncoder(conn).Encode(kv.Welcome{Place: place}) != nil {
		return
	}
	if err := l.connect(); err != nil {
		refuse(err)
		return
	}
	added := false
	a.replica.Do(func() {
		added = a.leads
		if added {
			a.links = append(slices.DeleteFunc(a.links, func(old *link) bool { return old.session == l.session }), l)
			a.worked = 0
		}
	})
	if !added {
		return
	}
	defer a.remove(l) // before its memory is freed
	if json.NewEncoder(conn).Encode(kv.Welcome{Place: place}) != nil {
		return
	}
	a.served.Add(1)
	defer a.served.Add(-1)
	_ = conn.SetReadDeadline(time.Time{})
	_, _ = io.Copy(io.Discard, in)
}

// remove makes the loop forget a link.
func (a *Application) remove(l *link) {
	a.replica.Do(func() {
		a.links = slices.DeleteFunc(a.links, func(one *link) bool { return one == l })
		a.held = slices.DeleteFunc(a.held, func(h held) bool { return h.to == l })
	})
}

// Refusal is the line for a client that is not served.
func Refusal(why string) string {
	line, _ := json.Marshal(kv.Welcome{Refused: why}) // strings cannot fail
	return string(line) + "\n"
}

// place chooses where the client finds this replica's memory.
func (a *Application) place(hello kv.Hello) (p memory.Place, err error) {
	p = memory.Place{Cluster: fmt.Sprintf("kv client %x", hello.Session), Provider: a.cfg.Provider, Client: hello.Host}
	if err = os.MkdirAll(a.cfg.Dir, 0o700); err != nil {
		return p, err
	}
	p.Dir, err = os.MkdirTemp(a.cfg.Dir, "client-")
	if err != nil {
		return p, err
	}
	if p.Provider != "shm" {
		p.Replica, err = memory.FreeAddress(a.cfg.Host)
	}
	return p, err
}

// connect waits until both sides may write.
func (l *link) connect() error {
	for until := time.Now().Add(openPatience); time.Now().Before(until); time.Sleep(50 * time.Microsecond) {
		if ready, err := l.memory.Poll(); ready || err != nil {
			return err
		}
	}
	return fmt.Errorf("no connection to the client's in %v; a firewall must allow one", openPatience)
}
