package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cli/textfile"
	"exchange/internal/config"
	"exchange/internal/failure"
	"exchange/internal/health"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// queryTimeout bounds one question to one replica, longTimeout one about the whole state.
const (
	queryTimeout = time.Second
	longTimeout  = 10 * time.Second
	// fullPatience is how much longer than the others a replica may take to hash its whole state.
	// It may have to rest for 2 s after an earlier request.
	fullPatience = 3 * time.Second
)

// Get decodes the JSON answer to a GET, and makes its strings printable.
func (c *Client) Get(address, path string, timeout time.Duration, into any) error {
	return c.send(fasthttp.MethodGet, address, path, "", timeout, func(resp *fasthttp.Response) error {
		switch {
		case len(resp.Header.Peek(replicaapi.WaitsHeader)) > 0:
			return waits(textfile.Printable(string(resp.Body())))
		case string(resp.Body()) == failure.Starting:
			return errStarting
		case resp.StatusCode() == fasthttp.StatusConflict:
			return otherCluster{fmt.Errorf("%s: %s", address, textfile.Printable(string(resp.Body())))}
		case resp.StatusCode() != fasthttp.StatusOK:
			answer := failure.Answer{Status: resp.StatusCode(), Text: string(resp.Body())}
			return fmt.Errorf("ask %s%s: %d %w", address, path, answer.Status, answer)
		}
		err := json.Unmarshal(resp.Body(), into)
		textfile.MakePrintable(into) // people read it
		return err
	})
}

var errStarting = errors.New(failure.Starting)

// waits is the answer of a replica that is not part of a cluster yet: what it waits for.
type waits string

func (w waits) Error() string { return "it waits: " + string(w) }

// NotJoined reports whether an error of Ask comes from a replica that runs, but has no status,
// because it is starting or waits to join its cluster.
func NotJoined(err error) bool { return err == errStarting || errors.As(err, new(waits)) }

// Ask gives the status of the replica whose HTTP address it is. full asks for the hash of the whole
// state too.
func (c *Client) Ask(address string, full bool) (*replicaapi.Status, error) {
	path, timeout := replicaapi.StatusPath, queryTimeout
	if full {
		path, timeout = replicaapi.StatusPath+"?full=1", longTimeout
	}
	s := new(replicaapi.Status)
	err := c.Get(address, path, timeout, s)
	s.Heard = replica.Now()
	if err != nil {
		return s, err
	}
	if err := c.checkMeant(address, s); err != nil {
		return new(replicaapi.Status), otherCluster{err}
	}
	return s, nil
}

// HashAt gives the replica's state hash after the command with the given index; "" if it is not
// there (yet, or any more).
func (c *Client) HashAt(address string, index uint64) (string, error) {
	var answer replicaapi.StateHash
	err := c.Get(address, fmt.Sprintf("%s?index=%d", replicaapi.HashPath, index), queryTimeout, &answer)
	return answer.Hash, err
}

// Survey is the whole cluster at one moment, with the methods that only tools need.
type Survey struct{ health.Survey }

// ReplicaStatus is one replica's answer, or why there is none.
type ReplicaStatus = health.ReplicaStatus

// Look asks all replicas, and for their state hashes at a common index. addresses: HTTP address by
// replica id.
func (c *Client) Look(addresses map[int]string, full bool) Survey {
	patience := queryTimeout
	if full {
		patience = fullPatience
	}
	s := c.survey(addresses, full, patience)
	c.compare(&s, addresses)
	return s
}

// survey is Look without the state hashes. patience is that of askAll.
func (c *Client) survey(addresses map[int]string, full bool, patience time.Duration) Survey {
	return Survey{health.NewSurvey(c.askAll(addresses, full, patience))}
}

// askAll returns the replicas' answers in the order of their ids. Once a majority has answered, the
// others get as much time again, and patience more. A request alone may have a much longer timeout,
// for example because of its password.
func (c *Client) askAll(addresses map[int]string, full bool, patience time.Duration) []ReplicaStatus {
	ids, began := slices.Sorted(maps.Keys(addresses)), time.Now()
	all, answers := make([]ReplicaStatus, len(ids)), make(chan ReplicaStatus, len(ids))
	for i, id := range ids {
		address := addresses[id]
		all[i] = silentAt(id, address)
		go func() { answers <- c.lookAt(id, address, full) }()
	}
	var late <-chan time.Time
	missing := len(ids)/2 + 1
	for range ids {
		select {
		case r := <-answers:
			all[slices.Index(ids, r.ID)] = r
			if r.Status != nil {
				missing--
			}
			if missing == 0 && late == nil {
				late = time.After(time.Since(began) + patience)
			}
		case <-late:
			return all
		}
	}
	return all
}

// silentAt describes a replica that has not answered in time.
func silentAt(id int, address string) ReplicaStatus {
	return ReplicaStatus{ID: id, Unknown: true, Error: "no answer in time from " + address +
		"; its process is stopped or overloaded, or the network has failed"}
}

func (c *Client) lookAt(id int, address string, full bool) ReplicaStatus {
	status, err := c.Ask(address, full)
	switch {
	case err == nil:
		return ReplicaStatus{ID: id, Status: status}
	case errors.Is(err, syscall.ECONNREFUSED):
		return c.closedAt(id, address)
	case errors.Is(err, fasthttp.ErrTimeout):
		return silentAt(id, address)
	}
	if !NotJoined(err) && !errors.As(err, new(otherCluster)) {
		return ReplicaStatus{ID: id, Error: err.Error(), Unknown: true, Refused: failure.Refused(err)}
	}
	why, _ := err.(waits)
	return ReplicaStatus{ID: id, Error: err.Error(), Starting: err == errStarting, Waits: string(why), Foreign: errors.As(err, new(otherCluster))}
}

// Voters counts the replicas that answer and vote.
func (s Survey) Voters() (n int) {
	for _, r := range s.Replicas {
		if r.Status != nil && r.Status.Voter {
			n++
		}
	}
	return n
}

// Following counts the voters, and the members without a vote that have caught up.
func (s Survey) Following() (n int) {
	for _, st := range s.Answers() {
		if st.Voter || st.NonVoter && st.Role == "follower" && st.Leader != 0 {
			n++
		}
	}
	return n
}

// AllServe tells whether each replica with gateway.serve = 'all' takes connections.
func (s *Survey) AllServe() bool {
	for _, st := range s.Answers() {
		if st.ServeWhy != "" {
			return false
		}
	}
	return true
}

// Books gives the replica's books as the engine has them (replicaapi.AppendBooks), and the number
// of the feed's last message before them.
func (c *Client) Books(address string) (text string, feedNumber uint64, err error) {
	err = c.send(fasthttp.MethodGet, address, replicaapi.BooksPath, "", longTimeout, func(resp *fasthttp.Response) (err error) {
		if resp.StatusCode() != fasthttp.StatusOK {
			return fmt.Errorf("books of %s: %s", address, resp.Body())
		}
		text = string(resp.Body())
		feedNumber, err = strconv.ParseUint(string(resp.Header.Peek(replicaapi.FeedNumberHeader)), 10, 64)
		return err
	})
	return text, feedNumber, err
}

func (c *Client) compare(s *Survey, addresses map[int]string) {
	if s.CommonIndex == 0 {
		return
	}
	want := ""
	for id, st := range s.Answers() {
		if st.Role == "learner" {
			continue
		}
		h, err := c.HashAt(addresses[id], s.CommonIndex)
		if failure.Refused(err) {
			s.HashRefused = err.Error()
		} else if err == nil && h != "" {
			s.Hashes[id], want = h, cmp.Or(want, h)
			s.Agree = s.Agree && h == want
		}
	}
}

// stands says in a few words how each replica is.
func (s *Survey) stands() string {
	var all []string
	for _, r := range s.Replicas {
		text := cmp.Or(r.Waits, r.Error)
		if st := r.Status; st != nil {
			text = strings.TrimSuffix(fmt.Sprintf("%s, entry %d, %s", st.Role, st.AppliedIndex, st.Reason), ", ")
		}
		all = append(all, fmt.Sprintf("replica %d: %s", r.ID, text))
	}
	return strings.Join(all, "; ")
}

// WaitFor asks again and again until ok says yes.
func (c *Client) WaitFor(ctx context.Context, addresses map[int]string, ok func(Survey) bool) (Survey, error) {
	return c.WaitForChanging(ctx, func() map[int]string { return addresses }, ok)
}

// WaitForChanging is WaitFor for a cluster whose members may change meanwhile.
func (c *Client) WaitForChanging(ctx context.Context, addresses func() map[int]string, ok func(Survey) bool) (Survey, error) {
	for {
		s := c.Look(addresses(), false)
		if ok(s) {
			return s, nil
		}
		select {
		case <-ctx.Done():
			return s, fmt.Errorf("the cluster did not reach the expected state: %w; %s; see the replicas' logs", ctx.Err(), s.stands())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// A file may name a port admin that its running replica opens only at the next start. A refused
// connection there does not show that the replica is down, so commands also try the port http.

// plainPorts returns each member's http address, by the address of its port admin. It leaves out a
// port http on another interface, such as loopback, where another replica could answer.
func plainPorts(cfg *config.Config) map[string]string {
	ports := map[string]string{}
	for _, m := range cfg.Current() {
		adminHost, _, _ := net.SplitHostPort(m.Admin)
		httpHost, _, _ := net.SplitHostPort(m.HTTP)
		if cfg.Inner(m) != m.HTTP && adminHost == httpHost {
			ports[cfg.Inner(m)] = m.HTTP
		}
	}
	return ports
}

// closedAt describes a replica at whose address nothing listens. It sends nothing to the port http,
// because a request would show the command's login to the network.
func (c *Client) closedAt(id int, address string) ReplicaStatus {
	down := ReplicaStatus{ID: id, Error: "no process answers at " + address, Down: true}
	plain, known := c.meant.plainPorts[address]
	if !known {
		return down
	}
	connection, err := net.DialTimeout("tcp", plain, queryTimeout)
	if err != nil {
		return down
	}
	connection.Close()
	return ReplicaStatus{ID: id, Unknown: true, Error: "a process listens at " + plain + ", but not at " + address +
		"; a replica opens a new port admin at its next start, so use its earlier file until then"}
}
