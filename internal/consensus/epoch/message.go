package epoch

import (
	"maps"

	"exchange/consensus"
)

// Kind is the kind of a Message.
type Kind uint8

const (
	Ask      Kind = iota // asks the receiver for a Tell
	Tell                 // carries only the sender's Info
	Prepare              // asks for a promise to leave the current epoch
	Promise              // gives that promise
	Accept               // asks the receiver to accept the position (base) at which the next epoch begins
	Accepted             // confirms that the base is accepted
)

func (k Kind) String() string {
	return [...]string{"ask", "tell", "prepare", "promise", "accept", "accepted"}[k]
}

// Message is sent from one member to another. Messages may be lost, duplicated or reordered.
type Message struct {
	Kind Kind `json:"kind"`
	From int  `json:"from"`
	To   int  `json:"to"`
	Info Info `json:"info"` // describes the sender

	// Epoch is the number of the epoch to begin, and Ballot identifies the attempt. They are set in
	// Prepare, Promise, Accept and Accepted.
	Epoch  uint64 `json:"epoch,omitempty"`
	Ballot Ballot `json:"ballot,omitempty"`
	// Forced is set if the message results from an operator's request, such as to continue from a
	// named member. Members with empty directories then take part too.
	Forced bool `json:"forced,omitempty"`
	// Base is the proposed position at which the next epoch's log begins. It is set in Accept and
	// Accepted.
	Base consensus.Position `json:"base"`
	// Origin names the cluster and the history that a position belongs to. That position is the
	// field Base in an Accept, and the field Value in a Promise.
	Origin
	// In a Promise, the field Took is the last ballot that the sender has accepted, and the field
	// Value is the Base of that ballot. Took is 0 if the sender has accepted nothing.
	Took  Ballot             `json:"took,omitempty"`
	Value consensus.Position `json:"value"`
}

// Info is what a member reports about itself in each message. Fields that have the same name as in
// Record are copies from the member's Record. But after Member.Lost, the fields Log, Last and Stale
// describe an empty journal.
type Info struct {
	Directory uint64             `json:"directory"`
	Begun     Epoch              `json:"begun"`
	Log       uint64             `json:"log"`
	Counts    bool               `json:"counts"` // true if its journal is part of the cluster's history
	Last      consensus.Position `json:"last"`   // the end of its journal
	Broken    bool               `json:"broken,omitempty"`
	Policy    Policy             `json:"policy"`
	// The field Left is set if the member has promised to leave the epoch in the field Begun.
	Left   bool           `json:"left,omitempty"`
	Runs   bool           `json:"runs,omitempty"`  // the member runs consensus in the epoch Info.Begun
	Lives  bool           `json:"lives,omitempty"` // the member runs, and sees a leader and a majority
	Others map[int]uint64 `json:"others,omitempty"`
	Stored map[int]uint64 `json:"stored,omitempty"`

	// Version is the version of the agreement protocol. A member without a journal sends 0.
	Version  int            `json:"version,omitempty"`
	Logs     map[int]uint64 `json:"logs,omitempty"`
	Stale    bool           `json:"stale,omitempty"`
	Logged   bool           `json:"logged,omitempty"`
	Since    uint64         `json:"since,omitempty"`
	Ran      bool           `json:"ran,omitempty"` // the member seems to have lost its journal (Config.Ran)
	Released uint64         `json:"released,omitempty"`
	// Seats are the voters as of the journal's end. The field List is the version of the list of
	// members at that position. If it is 0, Seats comes from the member's configuration.
	Seats consensus.Seats `json:"seats,omitempty"`
	List  uint64          `json:"list,omitempty"`
	// The field Learns is set if the member runs, but does not vote until a leader has admitted it.
	Learns bool `json:"learns,omitempty"`
	// Claim matters if a takeover has split the cluster into two groups. It says in which cases the
	// sender's takeover makes the old group stop. Package replica sets it, and this package does
	// not read it.
	Claim Claim `json:"claim,omitempty"`
	// SaveTicks is how long the member's disk last took to store its Record.
	SaveTicks int    `json:"save_ticks,omitempty"`
	Promised  Ballot `json:"promised,omitempty"`
}

// version is the version of the agreement protocol. Version 2 supports changes of members.
const version = 2

// ahead reports whether this member's journal goes further than the other member's journal. A
// journal of a later epoch is always ahead, whatever its length.
func (i *Info) ahead(of *Info) bool {
	return i.Log > of.Log || i.Log == of.Log && i.Last.Index > of.Last.Index
}

// Info returns what this member reports about itself to the other members.
func (m *Member) Info() Info {
	i := m.info()
	i.Others, i.Stored, i.Logs = maps.Clone(i.Others), maps.Clone(i.Stored), maps.Clone(i.Logs)
	return i
}

// info is like Info, but shares its maps with m.record. The caller must not keep the result.
func (m *Member) info() Info {
	r := &m.record
	i := Info{
		Directory: r.Directory, Begun: r.Begun, Log: r.Log, Counts: m.counts(), Last: m.last,
		Broken: r.Broken, Policy: r.Policy,
		Left: r.Promised != 0, Runs: m.runs, Lives: m.runs && m.lives, Others: r.Others, Stored: r.Stored,
		Version: version, Logs: r.Logs, Stale: r.Stale, Logged: r.Logged, Since: r.Since, Ran: m.cfg.Ran,
		Released: r.Released, Learns: m.runs && m.learns, SaveTicks: m.saveTicks, Promised: r.Promised,
	}
	i.Seats, i.List = m.ownVoters()
	if r.Ends != nil {
		i.Last = *r.Ends
	}
	if m.lost {
		i.Log, i.Last, i.Stale = 0, consensus.Position{}, false
	}
	return i
}
