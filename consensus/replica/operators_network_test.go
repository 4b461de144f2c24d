package replica

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"exchange/consensus/replica/epoch"
	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// network is what the sites of a simulation share: the clock, the addresses and the results.
type network struct {
	sites []*site
	step  time.Duration // of the clock
	began time.Time
	// steps counts those of the clock. A goroutine that a timer wakes reads it, so that the race
	// detector knows that the checks of the last step came before.
	steps atomic.Int64
	// trusting: members answer any host, as they do on one machine.
	trusting bool
	// connects are run by the goroutine that moves the clock: only that one may use a fabric.
	connects chan func()
	rewire   bool // cuts, addresses or peers have changed; of that goroutine too

	wires sync.Mutex       // what follows
	at    map[string]*host // by address
	cuts  map[[2]*host]cut // from one host to another

	found   sync.Once
	finding error          // the first one
	done    map[string]int // how often each thing happened

	logging sync.Mutex
	log     []string
}

// cut is a fault of one direction between two hosts.
type cut string

const (
	// dialsCut is a firewall: connections that the first host opens fail, and the others work.
	dialsCut cut = "connections"
	// packetsCut loses all packets of the first host, so no request is answered either way.
	packetsCut cut = "packets"
)

func newNetwork() *network {
	time.Sleep(time.Until(clockStart.Round(0).Add(time.Hour))) // Now must not be negative
	return &network{
		step: 10 * time.Millisecond, began: time.Now(), connects: make(chan func(), 2*rdmaio.MaxNodes),
		at: map[string]*host{}, cuts: map[[2]*host]cut{}, done: map[string]int{},
	}
}

func (s *site) note(format string, a ...any) {
	s.logging.Lock()
	defer s.logging.Unlock()
	s.log = append(s.log, fmt.Sprintf("%7.3f %s", time.Since(s.began).Seconds(), s.label)+fmt.Sprintf(format, a...))
}

func (s *site) find(format string, a ...any) {
	s.found.Do(func() {
		s.finding = fmt.Errorf(format, a...)
		s.note("FINDING: %v", s.finding)
	})
}

// rewired changes addresses or cuts.
func (n *network) rewired(change func()) {
	n.wires.Lock()
	change()
	n.wires.Unlock()
	n.rewire = true
	n.wire()
}

// plug gives a host its address, which another host may have had.
func (n *network) plug(h *host) { n.rewired(func() { n.at[h.address] = h }) }

// cutOff takes a host off the network, or back.
func (n *network) cutOff(h *host, off bool) { n.rewired(func() { h.cutOff.Store(off) }) }

// reach returns the process that a host reaches at an address; nil: none. A nil host is the
// operator's.
func (n *network) reach(from *host, address string) *process {
	n.wires.Lock()
	defer n.wires.Unlock()
	to := n.at[address]
	if to == nil || to.cutOff.Load() || from != nil && from.cutOff.Load() ||
		n.cuts[[2]*host{from, to}] != "" || n.cuts[[2]*host{to, from}] == packetsCut {
		return nil
	}
	if p := to.process.Load(); p != nil && !p.dead.Load() {
		return p
	}
	return nil
}

// fabric is the memory of one epoch.
type fabric struct {
	*sim.Network
	cards [rdmaio.MaxNodes + 1]*card // the last one of each member
}

// card is a provider that finds its peers by their addresses, and refuses those that it does not
// list, as the providers tcp and verbs do.
type card struct {
	*sim.Provider
	process *process
	peers   [rdmaio.MaxNodes + 1]string
	blocked [rdmaio.MaxNodes + 1]bool // no connection to the peer can be opened
}

func (c *card) SetPeer(id rdmaio.NodeID, address string) error {
	c.peers[id], c.process.host.site.rewire = address, true
	return nil
}

func (c *card) RemovePeer(id rdmaio.NodeID) { _ = c.SetPeer(id, "") }

func (c *card) Connect(peer rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	pair, err := c.Provider.Connect(peer, pd, cq)
	return blockablePair{pair, &c.blocked[peer]}, err
}

// blockablePair does not become ready while it is blocked. The peer's end is not affected.
type blockablePair struct {
	rdmaio.QueuePair
	blocked *bool
}

func (q blockablePair) State() rdmaio.QPState {
	if state := q.QueuePair.State(); state != rdmaio.StateReady || !*q.blocked {
		return state
	}
	return rdmaio.StateInit
}

func (q blockablePair) PostSend(wr *rdmaio.WorkRequest) error {
	if *q.blocked {
		return rdmaio.ErrNotReady
	}
	return q.QueuePair.PostSend(wr)
}

// wire brings the fabrics in line with cuts, addresses and peers.
func (n *network) wire() {
	if !n.rewire {
		return
	}
	n.rewire = false
	n.wires.Lock()
	defer n.wires.Unlock()
	for _, s := range n.sites {
		for _, f := range s.fabrics {
			for id, a := range f.cards {
				for _, b := range f.cards[id+1:] {
					if a != nil && b != nil {
						n.wireCards(f, a, b)
					}
				}
			}
		}
	}
}

func (n *network) wireCards(f *fabric, a, b *card) {
	lost := func(from, to *card) bool {
		a, b := from.process.host, to.process.host
		return a.cutOff.Load() || b.cutOff.Load() || n.cuts[[2]*host{a, b}] == packetsCut
	}
	if f.Cut(a.Local(), b.Local()) && !(lost(a, b) && lost(b, a)) {
		f.Heal(a.Local(), b.Local())
	}
	for _, way := range [][2]*card{{a, b}, {b, a}} {
		from, to := way[0], way[1]
		if lost(from, to) {
			f.PartitionOneWay(from.Local(), to.Local())
		}
		blocked := n.cuts[[2]*host{from.process.host, to.process.host}] == dialsCut ||
			f.Alive(to.Local()) && (n.at[from.peers[to.Local()]] != to.process.host || to.peers[from.Local()] == "")
		for pd := rdmaio.PD(0); blocked && !from.blocked[to.Local()] && pd < rdmaio.MaxPDs; pd++ {
			f.Break(from.Local(), to.Local(), pd)
		}
		from.blocked[to.Local()] = blocked
	}
}

// link carries the requests of a process, or of the operator, to the State of members.
type link struct {
	*network
	from *process
}

func (l link) to(address string) *process {
	switch {
	case l.from == nil:
		return l.reach(nil, address)
	case l.from.dead.Load():
		return nil
	}
	return l.reach(l.from.host, address)
}

func (l link) RoundTrip(q *http.Request) (*http.Response, error) {
	p := l.to(q.URL.Host)
	if p == nil {
		return nil, syscall.ECONNREFUSED
	}
	answer, earlier := httptest.NewRecorder(), p.earlier || l.from != nil && l.from.earlier
	var ids [2]string
	if l.from != nil && l.from.replica != nil {
		ids = [2]string{l.from.replica.ClusterID(), p.replica.ClusterID()}
	}
	if earlier {
		q = q.Clone(q.Context())
		q.URL.RawQuery = earlierQuery(q.URL.Query(), p.earlier)
	}
	if !l.known(p) && (p.earlier || !p.replica.Admits(q.URL.RequestURI())) {
		http.Error(answer, "this host is no member", http.StatusForbidden)
	} else {
		p.replica.answer(answer, q)
		if l.to(q.URL.Host) != p {
			return nil, syscall.ECONNRESET
		}
	}
	if answer.Code == http.StatusOK && !earlier && ids[0] != ids[1] && ids[0] != "" && ids[1] != "" &&
		l.from.host.site != p.host.site && !q.URL.Query().Has("message") { // package epoch refuses those
		p.host.site.find("replica %d answers a request of the other cluster: %s", p.host.id, q.URL)
	}
	body := answer.Body.Bytes()
	if earlier && answer.Code == http.StatusOK && q.URL.Path == "/v1/state/members" {
		body = earlierAnswer(body)
	}
	return &http.Response{StatusCode: answer.Code, Body: io.NopCloser(bytes.NewReader(body))}, nil
}

// known tells whether a process takes the sender's host for that of a member. The server of the
// exchange asks Admits about any other host.
func (l link) known(by *process) bool {
	return l.from == nil || l.trusting || slices.ContainsFunc(by.replica.Members().Members, func(m Member) bool { return m.State == l.from.host.address })
}

// earlierQuery leaves out what the last release neither sends nor reads.
func earlierQuery(q url.Values, toEarlier bool) string {
	for _, key := range []string{clusterKey, "proof", "to", "history", "votes"} {
		q.Del(key)
	}
	if q.Has("list") {
		q.Del("cluster")
	}
	if toEarlier {
		q.Del("durability")
	}
	return q.Encode()
}

// earlierAnswer does the same to an answer about members.
func earlierAnswer(body []byte) []byte {
	var keys map[string]json.RawMessage
	if json.Unmarshal(body, &keys) != nil {
		return body
	}
	for _, key := range []string{"cluster_id", "numbers", "number", "history", "votes", "lives"} {
		delete(keys, key)
	}
	body, _ = json.Marshal(keys)
	return body
}

// question is an epoch.Ask that was answered over HTTP.
type question struct {
	of        *process
	from, to  epoch.Epoch
	shortcuts int
}

// deliver saves most of the time of a seed: members that wait ask each other 25 times a second. A
// question that only repeats one which was answered over HTTP skips JSON and HTTP, 31 times of 32.
func (l link) deliver(to Member, out epoch.Message, byHTTP func() []epoch.Message) []epoch.Message {
	p := l.to(to.State)
	if p == nil || !l.known(p) {
		return nil
	}
	last, s := &l.from.asked[to.ID], p.replica.storage
	if out.Kind == epoch.Ask && last.of == p && last.from == out.Info.Begun && last.shortcuts < 31 && s != nil {
		s.mu.Lock()
		if s.agrees.Load() && s.file.Record.Begun == last.to {
			defer s.mu.Unlock()
			last.shortcuts++
			return s.stepLocked(func(m *epoch.Member) { m.Step(out) })
		}
		s.mu.Unlock()
	}
	answers := byHTTP()
	*last = (question{})
	if len(answers) > 0 && p.host.site == l.from.host.site {
		*last = question{of: p, from: out.Info.Begun, to: answers[0].Info.Begun}
	}
	return answers
}
