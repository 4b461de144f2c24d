package replicaapi

import (
	"fmt"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/cli/shell"
	"exchange/internal/membership"
)

// FeedStatus describes a replica's market data.
type FeedStatus struct {
	// EqualAt is the highest feed number at which every other replica that answered had the same
	// messages up to there; Differ names those that had others: an alarm.
	EqualAt uint64 `json:"equal_at"`
	Differ  []int  `json:"differ"`
	// SnapshotNext is the number that a snapshot taken now would at least go on from; 0: none is
	// given.
	SnapshotNext     uint64 `json:"snapshot_next"`
	SnapshotsSent    uint64 `json:"snapshots_sent"`
	SnapshotsRefused uint64 `json:"snapshots_refused"`
	// SnapshotFault is why the feed makes no books, which is an alarm; empty: it does.
	SnapshotFault string `json:"snapshot_fault"`
	// First is the lowest number that is kept, Connections the clients over SoupBinTCP.
	First       uint64 `json:"first_kept"`
	Connections int    `json:"connections"`
	// Of the line: packets sent, errors of the socket, messages that were no longer kept when their
	// turn came, messages for which nobody had the port open; requests that came and those
	// answered.
	LinePackets      uint64 `json:"line_packets"`
	LineErrors       uint64 `json:"line_errors"`
	LineSkipped      uint64 `json:"line_skipped"`
	LineUnheard      uint64 `json:"line_unheard"`
	RequestsReceived uint64 `json:"requests_received"`
	RequestsAnswered uint64 `json:"requests_answered"`
}

// Alarm reports whether the feed may be wrong.
func (s *FeedStatus) Alarm() bool { return len(s.Differ) > 0 || s.SnapshotFault != "" }

// ScheduleStatus is the schedule in force.
type ScheduleStatus struct {
	BeginsAt string `json:"begins_at"`
	TimeZone string `json:"time_zone"`
	// NextDay is when the next day begins, ns since the Unix epoch; 0: only by a command.
	NextDay int64 `json:"next_day_ns"`
	// Waits: the file has a schedule or reset rules, and the log has none yet.
	Waits bool `json:"waits"`
	// FileDiffers: this replica's file has other [day] settings than those in force.
	FileDiffers bool `json:"file_differs"`
}

// ReferenceStatus says how the reference data in a replica's file differs from the state. An entry
// in which the file is merely older than a command is no difference.
type ReferenceStatus struct {
	// Revision rises with each change of the state's reference data.
	Revision    uint64   `json:"revision"`
	Differences int      `json:"differences"`
	First       []string `json:"first,omitempty"`
	Advice      string   `json:"advice,omitempty"`
	// Unfiled counts the logins that stay valid without an alarm, although the file lacks them.
	Unfiled      int      `json:"unfiled,omitempty"`
	FirstUnfiled []string `json:"first_unfiled,omitempty"`
}

// ReferenceAdvice returns advice on how to resolve the differences of a file. It does not suggest
// applying the file, whose other entries may be outdated. An export begins with plain keys and ends
// with tables, so it fits only between the file's own plain keys and tables.
func ReferenceAdvice(file string) string {
	return fmt.Sprintf("if the file is right, make these changes with the admin commands for each entry. If the cluster is right, "+
		"delete the file's reference data, insert the output of exchange admin export -c %s "+
		"above the file's first [table] or else at its end, and reload", shell.Word(file))
}

// PhasesStatus counts the listed instruments. A halted instrument counts as "halted" only.
type PhasesStatus struct {
	Instruments map[string]int `json:"instruments,omitempty"` // by phase
	// NeedOperator counts the calls that only an operator ends, and First names some of them.
	NeedOperator int      `json:"need_operator"`
	First        []string `json:"first,omitempty"`
}

// PhaseNames are the keys of PhasesStatus.Instruments: those of book.TradingPhase, and "halted".
var PhaseNames = func() (all [book.PhaseVolatilityCall + 2]string) {
	for phase := range book.PhaseVolatilityCall + 1 {
		all[phase] = phase.String()
	}
	all[len(all)-1] = "halted"
	return all
}()

// String is empty if all instruments trade continuously.
func (p PhasesStatus) String() string {
	var parts []string
	for _, name := range PhaseNames {
		if n := p.Instruments[name]; n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", name))
		}
	}
	if len(parts) == 1 && p.Instruments[book.PhaseContinuous.String()] > 0 {
		return ""
	}
	return strings.Join(parts, ", ")
}

// Alarm names the calls that only an operator ends.
func (p PhasesStatus) Alarm() string {
	text := "the auction price is outside the wide price band in " + strings.Join(p.First, ", ")
	if more := p.NeedOperator - len(p.First); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// StuckCallAdvice says what to do about a call that only an operator ends.
const StuckCallAdvice = "look at the price with exchange admin instrument list, cancel wrong orders, " +
	"and end the call phase with exchange admin phase SYMBOL continuous or closed"

// BusyStatus counts the busy instruments: those whose matching goes on in pieces.
type BusyStatus struct {
	Instruments int `json:"instruments"`
	// Longest has some of them, the longest queue first.
	Longest []BusyInstrument `json:"longest,omitempty"`
	// Deferred names the participants whose matching the leader defers, because they have exceeded
	// their quota of time. It is empty at the other replicas.
	Deferred []string `json:"deferred,omitempty"`
}

// BusyInstrument is one of those. Participant owns the work at the front of its queue; empty: an
// operator or the calendar has caused it.
type BusyInstrument struct {
	Symbol      string `json:"symbol"`
	Participant string `json:"participant,omitempty"`
	Queued      int    `json:"queued"` // triggered stops, orders and requests that wait
	// Lasted is how long the instrument has been among the busiest.
	Lasted time.Duration `json:"lasted_ns,omitempty"`
}

// Lines describes the instruments of Longest, counts the others, and names the participants of
// Deferred.
func (b BusyStatus) Lines() (lines []string) {
	for _, in := range b.Longest {
		line := in.Symbol + " is busy"
		if in.Participant != "" {
			line += " with orders of " + in.Participant
		}
		if in.Lasted >= time.Second {
			line += fmt.Sprintf(", and has been for %v", in.Lasted.Round(time.Second))
		}
		lines = append(lines, fmt.Sprintf("%s; %d in its queue", line, in.Queued))
	}
	if more := b.Instruments - len(b.Longest); more > 0 {
		lines = append(lines, fmt.Sprintf("%d more instruments are busy", more))
	}
	for _, name := range b.Deferred {
		lines = append(lines, "a large order of "+name+" is deferred by fair scheduling, because that firm "+
			"has used its share of the matching time; no cancel and no other firm waits for it")
	}
	return lines
}

// Backlog describes a participant whose requests arrive faster than they are executed.
type Backlog struct {
	Participant string `json:"participant"`
	// Lasted is how long the participant has had requests waiting without a break.
	Lasted time.Duration `json:"lasted_ns"`
	// Queued counts its requests in the inbox. Further ones wait unread in its connections.
	Queued int `json:"queued"`
}

// MemberStatus is a replica's list of members. It is left out of the status until the members are
// changed, or the file's are.
type MemberStatus struct {
	Version uint64              `json:"version"`
	Members []membership.Member `json:"members"`
	// Differences are those of the replica's file. Pending names ports that wait for a restart.
	Differences []string `json:"file_differences,omitempty"`
	Pending     string   `json:"pending,omitempty"`
}

// Event is a change that an operator should know of, such as a new leader.
type Event struct {
	Time int64  `json:"time_ns"` // since the Unix epoch, by the replica's clock
	Text string `json:"text"`
	// Shared is true if every running replica notes this event, and false if only this one does.
	Shared bool `json:"shared,omitempty"`
}

// Unbacked is how much of a currency is owed, so that other balances have it without a deposit.
type Unbacked struct {
	Currency string `json:"currency"`
	Amount   string `json:"amount"`
}

// LimitUse is a book.LimitUse: it says how near the market is to one of its limits.
type LimitUse struct {
	Name        string `json:"name"`
	Used        int    `json:"used"`
	Most        int    `json:"most"`
	Participant string `json:"participant,omitempty"`
}

// IsNear reports whether more than 80 % of the limit is used, as the alert for limits does.
func (u LimitUse) IsNear() bool { return 5*u.Used > 4*u.Most }
