package bench

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"exchange/consensus/replica"
)

// durabilitySettings are those of one replica. Each member has two Addresses, for state and for
// replication.
type durabilitySettings struct {
	ID                    int
	Provider, Policy, Dir string
	Addresses             []string
}

// sum is a machine that adds numbers.
type sum struct{ of uint64 }

func (s *sum) Apply(number []byte) []byte {
	s.of += binary.LittleEndian.Uint64(number)
	return binary.LittleEndian.AppendUint64(nil, s.of)
}
func (s *sum) Snapshot(w io.Writer) error { return binary.Write(w, binary.LittleEndian, s.of) }
func (s *sum) Restore(r io.Reader) error  { return binary.Read(r, binary.LittleEndian, &s.of) }

// runDurabilityPeer is one replica of the machine.
func runDurabilityPeer(o durabilitySettings, in io.Reader, out io.Writer) error {
	id, addresses := o.ID, o.Addresses
	if len(addresses) != 2*durabilityMembers || id < 1 || id > durabilityMembers {
		return errors.New("two addresses for each member are needed")
	}
	cfg := replica.Config{Cluster: "bench", ID: id, Dir: o.Dir, Durability: o.Policy, Found: id == 1,
		Provider: replica.Provider{Name: o.Provider}}
	if o.Policy != replica.DurabilityNone {
		cfg.Journal = fmt.Sprintf("%s/%d.journal", o.Dir, id)
	}
	for m := range durabilityMembers {
		cfg.Members = append(cfg.Members, replica.Member{ID: m + 1, State: addresses[2*m], Replication: addresses[2*m+1]})
	}
	s, err := replica.OpenMachine(cfg, new(sum))
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", addresses[2*(id-1)])
	if err != nil {
		return err
	}
	defer l.Close()
	go http.Serve(l, s.Handler(func(net.Conn) {}))
	go func() {
		answer(in, out, func(verb, rest string) (any, error) { return answerDurability(s, verb, rest) }, nil)
		s.Replica().Stop()
	}()
	return s.Run()
}

func answerDurability(s *replica.Service, verb, rest string) (any, error) {
	if verb == "leads" {
		return s.Replica().Status().Current, nil
	}
	var clients int
	var d time.Duration
	if _, err := fmt.Sscan(rest, &clients, &d); err != nil {
		return nil, fmt.Errorf("%q is no request", verb+" "+rest)
	}
	if _, err := execute(s, clients, d/8); err != nil { // until caches and threads are warm
		return nil, err
	}
	all, err := execute(s, clients, d)
	if err != nil {
		return nil, err
	}
	return all.h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
}

// execute lets clients execute commands, one at a time each.
func execute(s *replica.Service, clients int, d time.Duration) (*samples, error) {
	var mu sync.Mutex
	var wait sync.WaitGroup
	var failed error
	all := newSamples()
	for until := time.Now().Add(d); clients > 0; clients-- {
		wait.Go(func() {
			command, answer := make([]byte, durabilityBytes), make([]byte, 0, 8)
			var own []time.Duration // a histogram for each client would take a part of the time to make
			var err error
			for began := time.Now(); err == nil && began.Before(until); {
				_, err = s.Execute(answer, command)
				now := time.Now()
				own, began = append(own, now.Sub(began)), now
			}
			mu.Lock()
			defer mu.Unlock()
			for _, took := range own {
				all.record(int64(took))
			}
			failed = cmp.Or(failed, err)
		})
	}
	wait.Wait()
	return all, failed
}
