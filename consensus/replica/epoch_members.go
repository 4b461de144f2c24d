package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"exchange/consensus/replica/epoch"
)

// Members agree on epochs by messages (package epoch). One is sent as a request
//
//	GET /v1/state/members?message=JSON
//
// and what the other member has to say about it is the answer, a JSON array of messages.

const (
	tickEvery = 20 * time.Millisecond
	// queuedMessages bounds the messages that wait for one member. What is lost is repeated.
	queuedMessages = 4
)

// tick drives this member's part in the agreement until the replica ends.
func (s *storage) tick() {
	for every, marked := time.NewTicker(tickEvery), time.Now(); ; {
		select {
		case <-s.ended:
			every.Stop()
			return
		case <-every.C:
		}
		s.with(func(m *epoch.Member) {
			m.Now(uint64(time.Now().UnixNano()))
			if s.r.running.Load() {
				status := s.r.Status()
				m.Lives(status.Majority && status.Leader != 0 && (status.Current || status.Leader != s.r.cfg.ID))
				if status.Majority && status.Leader != 0 {
					s.r.noteRunning(s.r.Members().TookOver)
				}
				m.Learns(!status.Voter)
				m.Stored(s.journal.Last())
				s.tellMembers(m)
				s.join(m, &status)
				s.tellPolicy(m)
				if status.State {
					m.Released(status.Released)
				}
			}
			// Another process may have the id of a replica that is not listed.
			if s.r.unlisted(s.r.Members()) == nil && !s.r.awaitsOlderHistory() {
				m.Tick()
			}
		})
		if time.Since(marked) >= markEvery {
			s.mark()
			marked = time.Now()
		}
	}
}

// with calls a function that uses the member, stores what has changed, and then sends what follows.
func (s *storage) with(f func(*epoch.Member)) {
	for _, m := range s.step(f) {
		select {
		case s.queues[m.To] <- m:
		default:
		}
	}
}

// step is with, but returns the messages.
func (s *storage) step(f func(*epoch.Member)) []epoch.Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stepLocked(f)
}

func (s *storage) stepLocked(f func(*epoch.Member)) []epoch.Message {
	s.member.MayFound(s.founding())
	f(s.member)
	s.followNumber(s.member)
	s.followTakeOver(s.member)
	if record, changed := s.member.Save(); changed {
		s.r.keepIdentity() // first, or a power cut leaves the directories with two ids
		s.file.Record = record
		if record.Begun.Number == 0 && record.Promised != 0 {
			s.founder.Store(true)
		}
		if err := s.file.write(s.options.Disk, s.dir); err != nil {
			s.agrees.Store(false)
			s.r.Fail(fmt.Errorf("replica %d stops, because it cannot store what it promises: %w", s.r.cfg.ID, err))
		}
	}
	if !s.agrees.Load() {
		s.counts.Store(false)
		return nil
	}
	record := &s.file.Record
	s.counts.Store(record.Log != 0 && record.Log == s.runs.Load() && record.Log == record.Begun.Number && !record.Stale)
	if s.member.Leave() {
		s.r.leaving.Store(true)
		s.r.park.Wake()
	}
	select {
	case s.event <- struct{}{}:
	default:
	}
	messages := s.member.Messages()
	for i := range messages {
		messages[i].Info.Claim = s.r.claim()
	}
	return messages
}

// take gives a message to the member, as far as takeover_rivals.go allows.
func (s *storage) take(m *epoch.Member, in *epoch.Message) {
	r := s.r
	sameCluster := r.CheckCluster(idOf(in.Info.Begun.Founded)) == nil
	if sameCluster && !r.heeds(newsOfMessage(in)) || in.Kind == epoch.Prepare && r.awaitsOlderHistory() {
		return
	}
	m.Step(*in)
}

// exchange sends a message, and returns the answers.
func (s *storage) exchange(client *http.Client, to Member, out epoch.Message) []epoch.Message {
	if simulated := s.r.cfg.simulated; simulated != nil {
		return simulated.deliver(to, out, func() []epoch.Message { return s.r.cfg.deliver(client, to, out) })
	}
	return s.r.cfg.deliver(client, to, out)
}

// send delivers the messages for one member.
func (s *storage) send(id int) {
	client := s.r.cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	for {
		select {
		case <-s.ended:
			return
		case out := <-s.queues[id]:
			to, is := s.r.Members().Member(id)
			if !is {
				continue
			}
			for _, in := range s.exchange(client, to, out) {
				if in.From == to.ID && s.listensTo(to, &in.Info) {
					s.with(func(m *epoch.Member) { s.take(m, &in) })
				}
			}
		}
	}
}

func (c *Config) deliver(client *http.Client, to Member, out epoch.Message) (answer []epoch.Message) {
	text, err := json.Marshal(out)
	if err != nil {
		return nil
	}
	request := membersRequest(url.Values{"cluster": {c.Cluster}, queryEpochMessage: {string(text)}}.Encode())
	if getJSON(context.Background(), client, to.State, request, &answer) != nil {
		return nil // it is repeated
	}
	return answer
}

const maxMessage = 64 << 10

// takeMessage answers a message of another member.
func (r *Replica) takeMessage(cluster, message string) (io.WriterTo, error) {
	var in epoch.Message
	if err := json.Unmarshal([]byte(message), &in); err != nil {
		return nil, fmt.Errorf("%w: message: %w", ErrRequest, err)
	}
	if cluster != r.cfg.Cluster || in.To != r.cfg.ID {
		return nil, fmt.Errorf("%w: this is replica %d of cluster %q", ErrRequest, r.cfg.ID, r.cfg.Cluster)
	}
	if err := r.CheckCluster(idOf(in.Info.Begun.Founded)); err != nil && in.Kind == epoch.Tell && r.identity.journal.Load() {
		return nil, err // it would count as an answer from a member's address
	}
	var out []epoch.Message
	if s := r.storage; s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.agrees.Load() {
			return nil, s.errLoading()
		}
		out = s.stepLocked(func(m *epoch.Member) { s.take(m, &in) })
	} else if err := r.CheckCluster(idOf(in.Info.Begun.Founded)); err != nil {
		return nil, err
	} else {
		out = []epoch.Message{r.withoutJournal(&in)}
	}
	b, err := json.Marshal(out)
	return bytes.NewReader(b), err
}

// withoutJournal is what a member without a journal answers, so that others can join its cluster.
// It promises nothing, so it has no number of a directory to store. Unless it has adopted an epoch,
// one that comes with a journal of its own joins in that which it knows, and takes the state from
// here.
func (r *Replica) withoutJournal(in *epoch.Message) epoch.Message {
	i := epoch.Info{Directory: max(in.Info.Others[r.cfg.ID], 1), Others: map[int]uint64{in.From: in.Info.Directory}}
	i.Seats, i.List, i.Claim = r.Members().Seats(), r.Members().Version, r.claim()
	if status := r.Status(); r.running.Load() && status.Decided > 0 {
		i.Begun, i.Runs = in.Info.Begun, true
		if e := r.adopted.Load(); e != nil {
			i.Begun = *e
		}
		i.Begun.Number = max(i.Begun.Number, 1)
		i.Begun.Founded = cmp.Or(i.Begun.Founded, r.identity.number.Load())
		i.Lives = status.Majority && status.Leader != 0 && (status.Current || status.Leader != r.cfg.ID)
	}
	return epoch.Message{Kind: epoch.Tell, From: r.cfg.ID, To: in.From, Info: i}
}
