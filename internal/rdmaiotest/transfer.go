package rdmaiotest

import (
	"bytes"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"exchange/rdmaio"
)

func names(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	h := hosts[1]
	if h.Local() != 1 || h.Name() == "" {
		t.Errorf("local %d, name %q", h.Local(), h.Name())
	}
	qp := h.pairs[2][1]
	if qp.Peer() != 2 || qp.PD() != 1 || qp.PeerIncarnation() != 1 || qp.RemoteSize() != regionSize || qp.Access() != 0 {
		t.Errorf("peer %d, domain %d, incarnation %d, remote size %d, access %d",
			qp.Peer(), qp.PD(), qp.PeerIncarnation(), qp.RemoteSize(), qp.Access())
	}
}

func placement(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 3)
	for _, h := range hosts[2:] {
		h.grant(1, 0, rdmaio.RemoteWrite)
	}
	copy(hosts[1].local, "to two, to three")
	expect(t, "write", hosts[1].do(2, 0, writeOf(100, hosts[1].local[:6])), rdmaio.Success)
	expect(t, "write", hosts[1].do(3, 0, writeOf(regionSize-8, hosts[1].local[8:16])), rdmaio.Success)
	want2, want3 := make([]byte, regionSize), make([]byte, regionSize)
	copy(want2[100:], "to two")
	copy(want3[regionSize-8:], "to three")
	if !bytes.Equal(hosts[2].mem[0], want2) || !bytes.Equal(hosts[3].mem[0], want3) {
		t.Error("placed elsewhere")
	}
	if !bytes.Equal(hosts[2].mem[1], make([]byte, regionSize)) || !bytes.Equal(hosts[1].mem[0], make([]byte, regionSize)) {
		t.Error("other memory was touched")
	}
}

func alignments(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	w, o := hosts[1], hosts[2]
	o.grant(1, 0, both)
	for i := range w.local {
		w.local[i] = byte(i*7 + i>>8)
	}
	const window = 512
	for _, length := range []int{1, 2, 7, 8, 9, 15, 16, 17, 24, 63, 64, 65, 100, 256, 300} {
		for remote := range uint64(9) {
			for _, local := range []int{0, 1, 4, 8} {
				clear(o.mem[0][:window])
				src := w.local[local : local+length]
				expect(t, "write", w.do(2, 0, writeOf(64+remote, src)), rdmaio.Success)
				want := make([]byte, window)
				copy(want[64+remote:], src)
				if !bytes.Equal(o.mem[0][:window], want) {
					t.Fatalf("%d bytes from %d to %d misplaced", length, local, remote)
				}
				back := w.local[32<<10+local:][:length+8]
				clear(back)
				expect(t, "read", w.do(2, 0, readOf(64+remote, back[:length])), rdmaio.Success)
				if !bytes.Equal(back[:length], src) || !bytes.Equal(back[length:], make([]byte, 8)) {
					t.Fatalf("%d bytes from %d read back wrong to %d", length, remote, local)
				}
			}
		}
	}
}

func read(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 1, rdmaio.RemoteRead)
	copy(hosts[2].mem[1][4000:], "the owner's words")
	dst := hosts[1].mem[0][8:25] // the destination of a READ may be in the reader's own region
	expect(t, "read", hosts[1].do(2, 1, readOf(4000, dst)), rdmaio.Success)
	if string(dst) != "the owner's words" {
		t.Errorf("read %q", dst)
	}
}

func readAfterWrite(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, both)
	w := hosts[1]
	for i := range uint64(30) {
		dst := w.local[4096+64*i:][:40]
		src := w.local[64*i:][:40]
		fill(src, byte(i+1))
		w.post(2, 0, rdmaio.WorkRequest{ID: 2 * i, Opcode: rdmaio.Write, RemoteOffset: 8, Local: src})
		w.post(2, 0, rdmaio.WorkRequest{ID: 2*i + 1, Opcode: rdmaio.Read, RemoteOffset: 8, Local: dst})
	}
	for i := range uint64(30) {
		w.succeed(2)
		if got := w.local[4096+64*i:][:40]; !bytes.Equal(got, w.local[64*i:][:40]) {
			t.Fatalf("read %d found %d, wrote %d", i, got, i+1)
		}
	}
}

// writeAfterRead posts a READ and then a WRITE to the same bytes. The READ must return the data
// from before the WRITE.
func writeAfterRead(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, both)
	w := hosts[1]
	const length = 1024
	for i := range 30 {
		src := w.local[32<<10:][:length]
		fill(src, byte(i+1))
		w.post(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Read, Local: w.local[:length]})
		w.post(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: src})
		w.succeed(2)
		if bytes.Count(w.local[:length], []byte{byte(i)}) != length {
			t.Fatalf("round %d: the read brought %d, want what was there before the write", i, w.local[:length])
		}
	}
}

// wholeRegion writes and reads a whole region in one request. The same length at offset 8 goes past
// the region's end, and must be refused.
func wholeRegion(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, both)
	w := hosts[1]
	for i := range w.local {
		w.local[i] = byte(i*7 + i>>8)
	}
	s := w.do(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: w.local[:regionSize]})
	if s != rdmaio.Success || !bytes.Equal(hosts[2].mem[0], w.local[:regionSize]) {
		t.Fatalf("write: status %d", s)
	}
	s = w.do(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Read, Local: w.mem[1]})
	if s != rdmaio.Success || !bytes.Equal(hosts[2].mem[0], w.mem[1]) {
		t.Fatalf("read: status %d", s)
	}
	for _, op := range []rdmaio.Opcode{rdmaio.Write, rdmaio.Read} {
		s := w.do(2, 0, rdmaio.WorkRequest{Opcode: op, RemoteOffset: 8, Local: w.local[:regionSize]})
		if s != rdmaio.RemoteAccessError {
			t.Errorf("opcode %d beyond the end: status %d", op, s)
		}
		reconnect(t, f, hosts)
	}
}

// pollAlone checks that requests complete if the caller uses only Poll, and never PollAsync. It
// tests a live peer and a dead peer.
func pollAlone(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, both)
	w := hosts[1]
	var c [1]rdmaio.Completion
	wait := func(what string) rdmaio.Status {
		f.until(t, what, nil, func() bool { return w.cq.Poll(c[:]) == 1 })
		return c[0].Status
	}
	w.post(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: w.local[:4096]})
	expect(t, "write", wait("the write to a living peer is completed"), rdmaio.Success)
	f.Kill(hosts[2])
	if w.pairs[2][0].PostSend(&rdmaio.WorkRequest{Opcode: rdmaio.Read, Local: w.local[:4096]}) == nil {
		expect(t, "from the dead", wait("the read from a dead peer is completed"), rdmaio.RetryExceeded)
	}
}

func inline(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, rdmaio.RemoteWrite)
	foreign := bytes.Repeat([]byte{'a'}, rdmaio.MaxInline)
	hosts[1].post(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: foreign})
	clear(foreign)
	hosts[1].succeed(1)
	if want := bytes.Repeat([]byte{'a'}, rdmaio.MaxInline); !bytes.Equal(hosts[2].mem[0][:rdmaio.MaxInline], want) {
		t.Errorf("placed %q", hosts[2].mem[0][:rdmaio.MaxInline])
	}
}

func badRequests(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, both)
	qp, local := hosts[1].pairs[2][0], hosts[1].local
	for name, wr := range map[string]rdmaio.WorkRequest{
		"nothing to write":            {Opcode: rdmaio.Write},
		"no opcode":                   {Local: local[:8]},
		"unknown opcode":              {Opcode: 9, Local: local[:8]},
		"unknown flag":                {Opcode: rdmaio.Write, Flags: 0x80, Local: local[:8]},
		"long and not ours":           {Opcode: rdmaio.Write, Local: make([]byte, rdmaio.MaxInline+1)},
		"read into what is not ours":  {Opcode: rdmaio.Read, Local: make([]byte, 8)},
		"read into nothing":           {Opcode: rdmaio.Read},
		"memory of another provider":  {Opcode: rdmaio.Write, Local: hosts[2].local[:rdmaio.MaxInline+1]},
		"read into another's memory ": {Opcode: rdmaio.Read, Local: hosts[2].local[:8]},
	} {
		expectError(t, name, qp.PostSend(&wr), rdmaio.ErrBadRequest)
	}
	if qp.State() != rdmaio.StateReady {
		t.Errorf("state %d after bad requests", qp.State())
	}
	expect(t, "after bad requests", hosts[1].write(2, 0, 0, "still good"), rdmaio.Success)
}

func completionOrder(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 3)
	hosts[2].grant(1, 0, rdmaio.RemoteWrite)
	hosts[3].grant(1, 0, rdmaio.RemoteWrite)
	const each = 60
	for i := range uint64(each) {
		for _, peer := range []rdmaio.NodeID{2, 3} {
			hosts[1].post(peer, 0, rdmaio.WorkRequest{ID: i, Opcode: rdmaio.Write, RemoteOffset: i, Local: hosts[1].local[:1+i]})
		}
	}
	var nextID [4]uint64
	for range 2 * each {
		c := hosts[1].next()
		if c.Status != rdmaio.Success || c.ID != nextID[c.Peer] {
			t.Fatalf("completion %+v, want number %d", c, nextID[c.Peer])
		}
		nextID[c.Peer]++
	}
}

func unsignaled(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, rdmaio.RemoteWrite)
	for i := range uint64(10) {
		hosts[1].post(2, 0, rdmaio.WorkRequest{
			ID: i, Opcode: rdmaio.Write, Flags: rdmaio.Unsignaled, RemoteOffset: i, Local: []byte{byte(i) + 1},
		})
	}
	expect(t, "write", hosts[1].do(2, 0, writeOf(10, []byte{11})), rdmaio.Success)
	if want := []byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}; !bytes.Equal(hosts[2].mem[0][:11], want) {
		t.Errorf("placed % d", hosts[2].mem[0][:11])
	}
	hosts[2].grant(1, 0, 0)
	hosts[1].post(2, 0, rdmaio.WorkRequest{ID: 7, Opcode: rdmaio.Write, Flags: rdmaio.Unsignaled, Local: []byte{1}})
	if c := hosts[1].next(); c.ID != 7 || c.Status != rdmaio.RemoteAccessError {
		t.Errorf("a failed unsignaled request completed as %+v", c)
	}
}

func fullQueues(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	hosts[2].grant(1, 0, rdmaio.RemoteWrite)
	qp := hosts[1].pairs[2][0]
	wr := rdmaio.WorkRequest{Opcode: rdmaio.Write, Flags: rdmaio.Unsignaled, Local: []byte{1}}
	posted := 0
	var err error
	for ; posted < 100_000 && err == nil; posted++ {
		err = qp.PostSend(&wr)
	}
	if !errors.Is(err, rdmaio.ErrQueueFull) {
		t.Fatalf("%d unsignaled requests and then: %v", posted, err)
	}
	f.settle(hosts[1], hosts[2])
	if qp.State() != rdmaio.StateReady || qp.PostSend(&wr) == nil {
		t.Fatalf("state %d: unsignaled requests retired by themselves", qp.State())
	}
	reconnect(t, f, hosts)
	var c [64]rdmaio.Completion
	for k := hosts[1].cq.Poll(c[:]); k > 0; k = hosts[1].cq.Poll(c[:]) {
		for _, done := range c[:k] {
			if done.Status != rdmaio.Flushed {
				t.Fatalf("completed by Reset as %+v", done)
			}
		}
	}
	expect(t, "write", hosts[1].write(2, 0, 0, "room again"), rdmaio.Success)
}

func fullCompletionQueue(t *testing.T, f *Fabric) {
	a := startHost(t, f, 1, 1)
	cq, err := a.CreateCQ(4)
	check(t, err)
	a.cq = cq
	a.pairs[2][0], err = a.Connect(2, 0, cq)
	check(t, err)
	b := startHost(t, f, 2, 1, 1)
	f.until(t, "the pair is ready", []*host{a, b}, func() bool {
		return a.pairs[2][0].State() == rdmaio.StateReady && b.pairs[1][0].State() == rdmaio.StateReady
	})
	b.grant(1, 0, rdmaio.RemoteWrite)
	wr := rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: []byte{1}}
	for i := range 4 {
		if err := a.pairs[2][0].PostSend(&wr); err != nil {
			t.Fatalf("request %d of 4: %v", i+1, err)
		}
	}
	f.settle(a, b)
	expectError(t, "the fifth request into a completion queue of four", a.pairs[2][0].PostSend(&wr), rdmaio.ErrQueueFull)
	a.next()
	expectError(t, "with room again", a.pairs[2][0].PostSend(&wr), nil)
}

func notReady(t *testing.T, f *Fabric) {
	a := startHost(t, f, 1, 1, 2)
	f.settle(a)
	qp := a.pairs[2][0]
	if qp.State() != rdmaio.StateInit || qp.RemoteSize() != 0 || qp.PeerIncarnation() != 0 {
		t.Errorf("state %d, remote size %d, incarnation %d without a peer", qp.State(), qp.RemoteSize(), qp.PeerIncarnation())
	}
	expectError(t, "post without a peer", qp.PostSend(oneByte()), rdmaio.ErrNotReady)
	expectError(t, "grant to nobody", qp.ModifyAccess(rdmaio.RemoteWrite), rdmaio.ErrNotReady)
	b := startHost(t, f, 2, 5, 1)
	waitReady(t, f, a, b)
	up := rdmaio.AsyncEvent{Kind: rdmaio.PeerUp, Peer: 2, Incarnation: 5}
	if qp.PeerIncarnation() != 5 || len(a.events) != 1 || a.events[0] != up {
		t.Errorf("incarnation %d, told %v", qp.PeerIncarnation(), a.events)
	}
}

func setup(t *testing.T, f *Fabric) {
	h := startHost(t, f, 1, 1, 2)
	for name, err := range map[string]error{
		"a second region in one domain":     errorOf(h.Register(0, 100)),
		"a domain out of range":             errorOf(h.Register(rdmaio.MaxPDs, 100)),
		"an empty region":                   errorOf(h.Register(2, 0)),
		"empty local memory":                errorOf(h.AllocLocal(0)),
		"a completion queue without room":   errorOf(h.CreateCQ(0)),
		"a pair with itself":                errorOf(h.Connect(1, 0, h.cq)),
		"a pair with nobody":                errorOf(h.Connect(0, 0, h.cq)),
		"a peer out of range":               errorOf(h.Connect(rdmaio.MaxNodes+1, 0, h.cq)),
		"a second pair with a peer":         errorOf(h.Connect(2, 0, h.cq)),
		"a pair in a domain without region": errorOf(h.Connect(3, 3, h.cq)),
		"a pair without completion queue":   errorOf(h.Connect(3, 0, nil)),
	} {
		if err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}

// order repeatedly writes a rising counter to two distant words, with two requests. The memory's
// owner reads the words in the opposite order. The word that is written first must never have a
// lower value than the word that is written second.
func order(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	w, o := hosts[1], hosts[2]
	o.grant(1, 0, rdmaio.RemoteWrite)
	const far = 8192
	total := uint64(f.rounds(20_000))
	var b [8]byte
	var seen, behind atomic.Uint64
	look := func() {
		later := word(o.mem[0], far)
		if earlier := word(o.mem[0], 0); earlier < later {
			behind.Add(1)
		}
		seen.Store(later)
	}
	step := func(i uint64) {
		putWord(b[:], i)
		first := rdmaio.WorkRequest{ID: i, Opcode: rdmaio.Write, Flags: rdmaio.Unsignaled, Local: b[:]}
		for w.pairs[2][0].PostSend(&first) != nil {
			w.drain()
		}
		for w.pairs[2][0].PostSend(&rdmaio.WorkRequest{ID: i, Opcode: rdmaio.Write, RemoteOffset: far, Local: b[:]}) != nil {
			w.drain()
		}
		w.drain()
	}
	f.alongside(look, func() {
		for i := uint64(1); i <= total; i++ {
			step(i)
		}
	})
	f.until(t, "the last write is seen", hosts[1:], func() bool {
		w.drain()
		look()
		return seen.Load() == total
	})
	if behind.Load() > 0 {
		t.Errorf("%d times a later write was seen before an earlier one", behind.Load())
	}
}

// readOrder lets the owner repeatedly store a rising counter in two distant words, while a peer
// READs the words in the opposite order. The peer's second READ must never return a lower value
// than its first.
func readOrder(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	r, o := hosts[1], hosts[2]
	o.grant(1, 0, rdmaio.RemoteRead)
	const far = 8192
	count := uint64(0)
	step := func() {
		count++
		putSharedWord(o.mem[0], 0, count)
		putSharedWord(o.mem[0], far, count)
	}
	f.alongside(step, func() {
		for range f.rounds(20_000) {
			r.post(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Read, RemoteOffset: far, Local: r.local[:8]})
			r.post(2, 0, rdmaio.WorkRequest{Opcode: rdmaio.Read, Local: r.local[8:16]})
			r.succeed(2)
			if later, earlier := word(r.local, 0), word(r.local, 8); earlier < later {
				t.Fatalf("read %d, and after it an older %d", later, earlier)
			}
		}
	})
}

// drain discards all waiting completions, which must be successful. Unless Fabric.Concurrent is
// set, drain also lets the transport under test make progress.
func (h *host) drain() {
	var c [32]rdmaio.Completion
	for k := h.cq.Poll(c[:]); k > 0; k = h.cq.Poll(c[:]) {
		for _, done := range c[:k] {
			if done.Status != rdmaio.Success {
				h.t.Errorf("completion %+v", done)
			}
		}
	}
	if !h.f.Concurrent {
		h.f.advance()
	}
}

// alongside calls the first function repeatedly while the second function runs. If
// Fabric.Concurrent is set, the first function runs in its own goroutine. Otherwise it runs after
// every call of Fabric.Advance.
func (f *Fabric) alongside(watch, act func()) {
	if !f.Concurrent {
		f.watch = watch
		act()
		f.watch = nil
		return
	}
	var stop atomic.Bool
	var watching sync.WaitGroup
	watching.Go(func() {
		for !stop.Load() {
			watch()
		}
	})
	act()
	stop.Store(true)
	watching.Wait()
}

// words checks that aligned 8-byte words are never torn. Each WRITE fills an area of the region
// with copies of one byte. The areas have several sizes, and source and destination have all
// alignments. A concurrent reader must never see different bytes within one word of an area.
func words(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	w, o := hosts[1], hosts[2]
	o.grant(1, 0, rdmaio.RemoteWrite)
	areas := []struct{ first, last int }{{64, 72}, {128, 152}, {256, 320}, {512, 768}, {1024, 3072}}
	const slack = 16 // a WRITE extends 0 to slack-1 bytes beyond each end of its area
	rounds := 10_000
	if f.Concurrent {
		rounds = f.rounds(200_000)
	}
	var mixed atomic.Uint64
	look := func() {
		for _, area := range areas {
			looks := 1
			if f.Concurrent { // A torn word is harder to catch in a small area, so read it more often.
				looks = max(1, 1024/(area.last-area.first))
			}
			for range looks {
				for at := area.first; at < area.last; at += 8 {
					if v := word(o.mem[0], at); v != v>>8|v<<56 {
						mixed.Store(v)
					}
				}
			}
		}
	}
	f.alongside(look, func() {
		for i := range rounds {
			area := areas[i%len(areas)]
			before, after := i/3%slack, i/7%slack
			src := w.local[i%8:][:area.last-area.first+before+after]
			fill(src, byte(i/5))
			expect(t, "write", w.do(2, 0, writeOf(uint64(area.first-before), src)), rdmaio.Success)
		}
	})
	if v := mixed.Load(); v != 0 {
		t.Errorf("a word shows two writes: %016x", v)
	}
}
