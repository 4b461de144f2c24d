package drill

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"strings"
	"time"

	"exchange/consensus"
	"exchange/internal/cluster"
	"exchange/marketdata/itch"
)

// Turn is what followed one strike, ns after it. 0: it did not happen, or cannot in this scenario.
type Turn struct {
	// At is the time of the fault by the clock of the drill's host. Affected has the replicas whose
	// connections the fault may close. NextLeader is 0 if the scenario needs no new leader.
	At         time.Time `json:"at,omitzero"`
	Affected   []int     `json:"affected_replicas,omitempty"`
	Leader     int       `json:"leader,omitzero"`
	NextLeader int       `json:"next_leader,omitzero"`
	// Outage is the longest failover time of any client, also over REST.
	Outage int64 `json:"longest_outage_ns,omitzero"`
	// Detected: the next leader knew that it has to lead. Decision: it decided something new.
	Detected int64 `json:"detected_ns"`
	Decision int64 `json:"first_decision_ns"`
	// In between, Granted: another replica let it write its log. CaughtUp: it had all that was
	// decided.
	Granted  int64 `json:"permission_ns"`
	CaughtUp int64 `json:"caught_up_ns"`
	// FirstFill is when the feed brought the first trade of the next leader.
	FirstFill int64 `json:"first_fill_ns"`
	// FirstAnswer is the first report that any client got, AllAnswered when every client had one.
	FirstAnswer int64 `json:"first_answer_ns"`
	AllAnswered int64 `json:"all_answered_ns"`
	// Back: the replica that was struck has the same state hash as the others. Whole: all replicas
	// vote.
	Back  int64 `json:"back_ns"`
	Whole int64 `json:"whole_ns"`
}

// Event names what the drill did to the cluster. A planned change is no fault.
func (r *Report) Event() string {
	switch r.Scenario {
	case handoverScenario:
		return "switchover"
	case "rolling-restart", "full-restart":
		return "restart"
	case "grow-and-shrink", "replace-host":
		return "first change"
	case upgradeScenario:
		return "start of the upgrade"
	}
	return "fault"
}

// steps are a turn's in their usual order, as reports name them.
var steps = []struct {
	what string
	of   func(*Turn) int64
}{
	{"next leader begins to take over", func(t *Turn) int64 { return t.Detected }},
	{"a follower accepts the next leader", func(t *Turn) int64 { return t.Granted }},
	{"next leader caught up", func(t *Turn) int64 { return t.CaughtUp }},
	{"first new commit", func(t *Turn) int64 { return t.Decision }},
	{"first answer to a client", func(t *Turn) int64 { return t.FirstAnswer }},
	{"first fill on the feed", func(t *Turn) int64 { return t.FirstFill }},
	{"all FIX and OUCH clients have answers", func(t *Turn) int64 { return t.AllAnswered }},
	{"failed replica back, with the same state", func(t *Turn) int64 { return t.Back }},
	{"full redundancy", func(t *Turn) int64 { return t.Whole }},
}

// handoverWords replace those that are untrue of a handover, in which no replica fails.
var handoverWords = strings.NewReplacer(
	"failed replica back", "old leader follows", "with a replica down", "during a switchover",
	"the failed replica", "the old leader")

func (r *Report) worded(text string) string {
	if r.Scenario == handoverScenario {
		return handoverWords.Replace(text)
	}
	return text
}

// timeOfDay converts a monotonic time of this host.
func timeOfDay(monotonic int64) time.Time {
	return time.Now().Add(time.Duration(monotonic - cluster.Monotonic())).UTC()
}

// logTail is how much of a replica's log is read for what it noticed last.
const logTail = 64 << 10

// readLogs fills in the steps of the next leader, as far as the replicas' logs have them. Logs have
// the time of day, and strikes are timed by the monotonic clock.
func (s *scene) readLogs(at int64, t *Turn) {
	struck := timeOfDay(at).UnixNano()
	for id := range s.cluster.HTTP() {
		text, _ := tail(s.cluster.Log(id), logTail)
		for line := range bytes.Lines(text) {
			var event struct {
				Role, Message string
				Peer          int
				Time          time.Time
			}
			if json.Unmarshal(line, &event) != nil || event.Time.UnixNano() <= struck {
				continue
			}
			// A line is written a moment after its event.
			switch after := min(event.Time.UnixNano()-struck, t.Decision); {
			case id == s.next && event.Role == "candidate":
				t.Detected = after
			case id == s.next && event.Role == "leader":
				t.CaughtUp = after
			case id != s.next && event.Peer == s.next && event.Message == consensus.WriterChanged.String() &&
				(t.Granted == 0 || after < t.Granted):
				t.Granted = after
			}
		}
	}
	if t.Granted != 0 { // The candidate may write its line after another replica has answered it.
		t.Detected = min(t.Detected, t.Granted)
	}
}

// seenFill is when a trade was made, and when the feed brought it, monotonic ns.
type seenFill struct{ made, came int64 }

// noteFill notes a message that came for the first time, if it is a trade. Under mu.
func (f *feedCheck) noteFill(message []byte) {
	var m itch.Message
	if len(message) == 0 || message[0] != itch.OrderExecuted || itch.Decode(message, &m) != nil {
		return
	}
	age := (time.Now().UnixNano() - int64(m.Timestamp)) % int64(24*time.Hour)
	now := cluster.Monotonic()
	f.fills = append(f.fills, seenFill{now - age, now})
}

// firstFill is when the first trade came that was made after a moment; 0: none has.
func (f *feedCheck) firstFill(after int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	fills := f.fills
	f.fills = f.fills[:0]
	for _, fill := range fills {
		if min(fill.made, fill.came) >= after { // the leader's time of day may be ahead
			return fill.came
		}
	}
	return 0
}

// tail reads the end of a file.
func tail(name string, bytes int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(f, max(info.Size()-bytes, 0), bytes))
}

// restored waits until the struck replica has the others' state and all replicas vote. struck: 0 if
// it was not one alone.
func (s *scene) restored(ctx context.Context, struck int, at int64, t *Turn) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Patience)
	defer cancel()
	back := make(chan int64, 1)
	if struck == 0 {
		back <- 0
	} else {
		go func() {
			_, err := s.cluster.Client().WaitFor(ctx, s.adminPorts(), func(v cluster.Survey) bool {
				own := v.Status(struck)
				return own != nil && own.Voter && v.Hashes[struck] != "" && len(v.Hashes) > 1 && v.Agree
			})
			if err != nil {
				back <- 0
				return
			}
			back <- cluster.Monotonic() - at
		}()
	}
	if _, err := s.cluster.WaitServing(ctx); err != nil {
		return err
	}
	t.Whole = cluster.Monotonic() - at
	t.Back = <-back
	t.Whole = max(t.Whole, t.Back)
	return nil
}
