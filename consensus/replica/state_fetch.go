package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/internal/distance"
	"exchange/internal/names"
	"exchange/internal/planted"
)

const (
	// fetchPause is how long a replica waits before it asks the others again.
	fetchPause = 50 * time.Millisecond
	// headerTimeout bounds the wait for the beginning of an answer: the source copies its state
	// first.
	headerTimeout = time.Minute
	// maxPieces bounds the pieces taken of one source: more than the largest stores have.
	maxPieces = 1 << 14
	// urgentAfter is how long the followers are asked for their state before the leader has to copy
	// its own.
	urgentAfter = 3 * time.Second
	// installTries bounds how often more entries are asked for because the log went on beyond those
	// there are.
	installTries   = 8
	entriesRequest = "/v1/state/entries?after="
	maxEntries     = longestPiece + 2*tailChunkBytes + 64<<20
)

// ErrStaged: the data received does not continue the staged state, which is therefore useless. A
// Staged wraps it.
var ErrStaged = errors.New("the received data does not continue the staged state")

// Transfer describes the transfer of a state: its source, size and duration.
type Transfer struct {
	From                  int
	Bytes, State, Entries int64 // all; of the last state; of the entries behind it
	Pieces, Took          time.Duration
	At                    consensus.Position
}

// fetchState asks the other replicas for their state until one sends it, and installs it. It asks
// followers before the leader: a replica applies nothing while it copies its state, and the
// leader's clients would have to wait. The staged part is kept when a source dies.
func (r *Replica) fetchState() {
	r.fetches.Add(1)
	if !r.fetching.CompareAndSwap(false, true) {
		return // the one that runs sees that another was asked for
	}
	asked := r.fetches.Load()
	defer func() {
		r.fetching.Store(false)
		if r.fetches.Load() != asked {
			r.Do(func() {
				if !r.haveState {
					r.fetch()
				}
			})
		}
	}()
	life := *r.life.Load()
	f := fetch{r: r, began: time.Now(), life: life}
	client := r.cfg.httpClient(0, headerTimeout)
	defer client.CloseIdleConnections()
	// who has just started does not know yet who leads; the leader does
	last, spare, joins := "", "&spare=leader", fmt.Sprint("&epoch=", r.adoptedMemory())
	if r.storage != nil {
		joins = fmt.Sprint("&epoch=", r.storage.record().Begun.Memory())
	}
	for !r.stopping.Load() && life.Err() == nil {
		for _, m := range r.sources() {
			f.done.From = m.ID
			err := r.answers(m)
			if err == nil {
				err = f.from(func(request string) (io.ReadCloser, error) {
					return httpGet(life, client, m.State, request+spare+joins+knowsMembers)
				})
			}
			if life.Err() != nil {
				return
			}
			f.done.Took = time.Since(f.began)
			if err != nil && spare != "" {
				continue // all are asked again
			}
			if (err == nil || err.Error() != last) && r.cfg.StateTaken != nil {
				r.cfg.StateTaken(f.done, err)
			}
			if err == nil {
				if err := r.leaveJournal(); err != nil {
					r.Fail(err)
				}
				return
			}
			last = err.Error()
		}
		if spare == "" {
			time.Sleep(fetchPause)
		}
		spare = ""
	}
}

// sources lists the other voters, the leader last.
func (r *Replica) sources() (all []Member) {
	list := r.Members()
	leader, _ := list.Member(r.Status().Leader)
	for _, m := range list.voters() {
		if m.ID != r.cfg.ID && m.ID != leader.ID {
			all = append(all, m)
		}
	}
	if leader.ID != 0 && leader.ID != r.cfg.ID {
		all = append(all, leader)
	}
	return all
}

// Ask sends a request to another replica, whose Answer answers it.
type Ask func(request string) (io.ReadCloser, error)

// TakeState fetches the state of one other replica. It is for embedded replicas, whose owner
// chooses the source and transports the data; others fetch it by themselves.
func (r *Replica) TakeState(ask Ask) error {
	f := fetch{r: r, began: time.Now(), life: *r.life.Load()}
	return f.from(ask)
}

// fetch is one state transfer, with all its attempts.
type fetch struct {
	r        *Replica
	ask      Ask
	life     context.Context // of the loop that it is for
	staged   Staged
	at       consensus.Position // of what is staged
	policy   policyState        // there
	members  Membership         // the same
	policyAt int64              // when the source was asked for the policy
	began    time.Time
	done     Transfer

	// The journal, or the application, has a state that only lacks entries (state_continue.go).
	continues bool
	live      bool // it is the application's
	refused   int  // so many sources do not have these entries
}

// from takes the state of one replica.
func (f *fetch) from(ask Ask) (err error) {
	f.ask = ask
	if f.staged == nil && !f.live && !f.r.Do(f.begin) {
		return ErrStopping
	}
	if f.continues {
		if err := f.follow(); !f.needsAll(err) {
			return err
		}
	}
	defer func() {
		if errors.Is(err, ErrStaged) {
			f.staged = nil
		}
	}()
	if err := f.pieces(); err != nil {
		return fmt.Errorf("stores: %w", err)
	}
	if err := f.state(); err != nil {
		return fmt.Errorf("state: %w", err)
	}
	return f.follow()
}

// pieces fetches the stores that only grow, while the source continues to apply entries.
func (f *fetch) pieces() error {
	stores, ok := f.staged.(Stores)
	if !ok {
		return nil
	}
	began := time.Now()
	defer func() { f.done.Pieces += time.Since(began) }()
	for range maxPieces {
		more := false
		err := f.get("/v1/state/stores?has="+url.QueryEscape(f.staged.Has()), func(body io.Reader) error {
			c, _, err := openChunks(body, pieceMagic)
			if err != nil {
				return err
			}
			more, err = stores.LoadPiece(c)
			return errors.Join(err, drained(c))
		})
		if errors.Is(err, errors.ErrUnsupported) {
			return nil // the state has everything
		}
		if err != nil || !more {
			return err
		}
	}
	return fmt.Errorf("%w: more than %d pieces", ErrStaged, maxPieces)
}

// state fetches the state at one position.
func (f *fetch) state() error {
	request := "/v1/state?has=" + url.QueryEscape(f.staged.Has())
	if time.Since(f.began) > urgentAfter {
		request += "&urgent=1"
	}
	return f.get(request, func(body io.Reader) error {
		c, at, err := openChunks(body, stateMagic)
		if err != nil {
			return err
		}
		members, err := DecodeMembers(c.members)
		if err != nil {
			return err
		}
		if err := f.staged.Restore(c); err != nil {
			return err
		}
		f.at, f.members, f.done.State = at, members, c.n
		if err := drained(c); err != nil {
			return err
		}
		if f.r.storage != nil {
			f.r.storage.lacks()
		}
		return nil
	})
}

// drained reads a stream to its end, where the checksum is.
func drained(c *chunkReader) error {
	if n, err := io.Copy(io.Discard, c); err != nil {
		return fmt.Errorf("%w: %w", ErrStaged, err)
	} else if n > 0 {
		return fmt.Errorf("%w: %d bytes too long", ErrStaged, n)
	}
	return nil
}

// follow fetches the entries decided since the state was copied, until few are missing, and
// installs the state.
func (f *fetch) follow() error {
	if err := f.askPolicy(); err != nil {
		return fmt.Errorf("policy: %w", err)
	}
	for tries := 1; ; {
		size := 0
		err := f.get(f.request(), func(body io.Reader) error {
			b, err := io.ReadAll(io.LimitReader(body, maxEntries))
			if err == nil {
				b, err = unseal(b, tailMagic)
			}
			size = len(b)
			if err == nil {
				err = f.take(b)
			}
			return err
		})
		f.done.Entries += int64(size)
		if err != nil {
			return fmt.Errorf("entries: %w", err)
		}
		if size > f.r.cfg.nearBytes() {
			continue
		}
		if err := complete(f.staged); err != nil {
			return err
		}
		if err := f.reached(); err != nil {
			return err
		}
		if err = f.install(); err == nil || tries == installTries {
			return err
		}
		tries++
	}
}

// askPolicy finds the policy in force, which a state does not contain. The source may be further
// than the state. If its policy is weaker for that, the entries of the state were stored as the
// stronger one demands.
func (f *fetch) askPolicy() error {
	r := f.r
	own := policyNamed(r.cfg.Durability)
	f.policy = (policyState{policy: own, logged: own})
	if r.embedded {
		return nil
	}
	var source durabilityAnswer
	err := f.get(membersRequest(queryDurability), func(body io.Reader) error {
		return json.NewDecoder(io.LimitReader(body, maxMessage)).Decode(&source)
	})
	p := &f.policy
	f.policyAt = Now()
	p.policy = cmp.Or(policyNamed(source.InForce), own)
	p.logged = cmp.Or(policyNamed(source.Logged), p.policy)
	p.loweredFrom, p.loweredAt = policyNamed(source.LoweredFrom), Now()-int64(source.LoweredAgo)
	if f.continues { // the source may be behind this journal, or have no state
		named, _ := r.storage.named.get()
		p.policy, p.logged = max(p.policy, named), max(p.logged, named)
		if source.InForce == "" {
			p.logged = cmp.Or(named, own)
		}
	}
	return err
}

// passes notes an entry that the staged state has got.
func (f *fetch) passes(after consensus.Position, payload []byte) {
	f.at, f.policy = after, f.policy.after(payload[0], policyNamed(f.r.cfg.Durability), f.policyAt)
}

func (f *fetch) apply(entries []byte) error {
	for len(entries) > 0 {
		after, payload, rest, err := nextEntry(entries, f.at)
		if err == nil && f.continues {
			if err := f.r.storage.append(after, payload); err != nil {
				return err
			}
		}
		if err == nil {
			err = f.members.applyTo(f.staged, after.Index, payload)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrStaged, err) // it may be applied in part
		}
		f.passes(after, payload)
		entries = rest
	}
	return nil
}

// install makes the loop continue from the state.
func (f *fetch) install() error {
	err := ErrStopping
	f.r.Do(func() {
		if f.life.Err() != nil {
			return
		}
		atNode := f.r.atNode
		if err = f.r.install(f.staged, f.at); err != nil {
			return
		}
		f.r.putInForce(f.policy)
		// Otherwise the node has the log, and finds the changes there.
		if list := f.r.takeMembers(f.members); atNode {
			f.r.connectMembers(false)
			f.r.setVoters(list)
		}
	})
	f.done.At = f.at
	return err
}

// install runs on the loop.
func (r *Replica) install(s Staged, at consensus.Position) error {
	if r.atNode {
		if err := r.node.InstallSnapshot(at); err != nil {
			return err
		}
		r.gate.aside = aside{} // the node goes on behind the state
	} else if at.Index < r.applied.Index {
		return fmt.Errorf("the state at entry %d is too old: entry %d was applied here", at.Index, r.applied.Index)
	}
	r.streams.close("this replica installs the state of another one")
	if s == nil {
		// The application has the state already.
	} else if err := s.Install(); err != nil {
		// the node has gone on to it
		r.Fail(fmt.Errorf("the received state cannot be installed: %w", err))
		return err
	}
	r.applied, r.appliedAt, r.haveState, r.atNode, r.intact = at, r.now, true, false, true
	if !planted.Bug("kept entries have a gap") {
		r.tail = entryTail{} // the next entries do not follow those kept
	}
	return nil
}

// get sends a request and passes the answer to read.
func (f *fetch) get(request string, read func(io.Reader) error) error {
	answer, err := f.ask(request)
	if err != nil {
		return err
	}
	defer answer.Close()
	body := &counted{r: answer, all: &f.r.fetched}
	defer func() { f.done.Bytes += body.n }()
	return read(body)
}

// httpClient makes a client for the other members' State; 0: no bound.
func (c *Config) httpClient(whole, header time.Duration) *http.Client {
	if c.simulated != nil {
		return &http.Client{Transport: withSecrets{c.simulated.transport, c, c.shownID()}}
	}
	names.Recall(names.File(c.Dir, c.ID)) // for those who ask before the replica is open
	transport := &http.Transport{ResponseHeaderTimeout: header, TLSClientConfig: c.StateTLS, DialContext: names.DialHTTP}
	client := &http.Client{Transport: withSecrets{transport, c, c.shownID()}}
	if whole > 0 {
		client.Transport = withTimeout{client.Transport, whole, distance.Allowance}
	}
	return client
}

func httpGet(ctx context.Context, client *http.Client, address, request string) (io.ReadCloser, error) {
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, address+request, nil)
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(ctx)
	resp, err := client.Do(q.WithContext(ctx))
	if err != nil {
		end()
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return newTransfer(resp.Body, end), nil
	}
	defer end()
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10))
	if resp.StatusCode == http.StatusGone {
		return nil, refusal{string(bytes.TrimSpace(text))}
	}
	return nil, statusError{resp.StatusCode, string(bytes.TrimSpace(text))}
}

// statusError is an answer that refuses a request.
type statusError struct {
	status int
	text   string
}

func (e statusError) Error() string { return e.text }

// refusal is ErrGone from another replica, with its text.
type refusal struct{ text string }

func (r refusal) Error() string { return r.text }
func (r refusal) Unwrap() error { return ErrGone }

type counted struct {
	r   io.Reader
	n   int64
	all *atomic.Int64
}

func (c *counted) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.n += int64(n)
	c.all.Add(int64(n))
	return n, err
}
