package epoch

import (
	"maps"

	"exchange/consensus"
)

// Kind of a message.
type Kind uint8

const (
	Ask      Kind = iota // asks for Tell
	Tell                 // what the sender is and has
	Prepare              // asks for a promise to leave the present epoch
	Promise              // it is given
	Accept               // asks to accept the base of the next epoch
	Accepted             // it is accepted
)

func (k Kind) String() string {
	return [...]string{"ask", "tell", "prepare", "promise", "accept", "accepted"}[k]
}

// Message is sent from one member to another. Messages may be lost, repeated and overtaken.
type Message struct {
	Kind Kind `json:"kind"`
	From int  `json:"from"`
	To   int  `json:"to"`
	Info Info `json:"info"` // of the sender

	// Of Prepare to Accepted: the epoch to begin, and the attempt.
	Epoch  uint64 `json:"epoch,omitempty"`
	Ballot Ballot `json:"ballot,omitempty"`
	// Forced: an operator has named the member to continue from. Empty members take part too.
	Forced bool `json:"forced,omitempty"`
	// Base: of Accept and Accepted.
	Base consensus.Position `json:"base"`
	// Origin: of Accept, and of Promise with Value.
	Origin
	// Took, Value: of Promise, what the member has accepted; 0: nothing.
	Took  Ballot             `json:"took,omitempty"`
	Value consensus.Position `json:"value"`
}

// Info is what a member tells about itself in each message.
type Info struct {
	Directory uint64             `json:"directory"`
	Begun     Epoch              `json:"begun"`
	Log       uint64             `json:"log"`
	Counts    bool               `json:"counts"` // its journal is part of the cluster's history
	Last      consensus.Position `json:"last"`   // end of its journal
	Broken    bool               `json:"broken,omitempty"`
	Policy    Policy             `json:"policy"`
	// it has promised to leave the epoch Begun
	Left   bool           `json:"left,omitempty"`
	Runs   bool           `json:"runs,omitempty"`  // it runs consensus in the epoch Begun
	Lives  bool           `json:"lives,omitempty"` // and has a leader and a majority there
	Others map[int]uint64 `json:"others,omitempty"`
	Stored map[int]uint64 `json:"stored,omitempty"`

	// Version is that of the agreement. A member of version 0 sends none of what follows.
	Version  int            `json:"version,omitempty"`
	Logs     map[int]uint64 `json:"logs,omitempty"`
	Stale    bool           `json:"stale,omitempty"`
	Logged   bool           `json:"logged,omitempty"`
	Since    uint64         `json:"since,omitempty"`
	Ran      bool           `json:"ran,omitempty"` // see Config
	Released uint64         `json:"released,omitempty"`
	// Seats are the voters at Last; 0: it is an earlier program. List counts the changes of members
	// up to there; 0: the seats are those of its configuration.
	Seats consensus.Seats `json:"seats,omitempty"`
	List  uint64          `json:"list,omitempty"`
	// Learns: it runs, but has no vote until a leader has admitted it.
	Learns bool `json:"learns,omitempty"`
	// Claim is set by the host, and this package does not read it.
	Claim Claim `json:"claim,omitempty"`
}

// version 2 knows changes of members.
const version = 2

// ahead tells whether the journal goes further than another one. Entries of a later epoch count
// more than any of an earlier one.
func (i *Info) ahead(of *Info) bool {
	return i.Log > of.Log || i.Log == of.Log && i.Last.Index > of.Last.Index
}

// Info returns what this member tells the others.
func (m *Member) Info() Info {
	i := m.info()
	i.Others, i.Stored, i.Logs = maps.Clone(i.Others), maps.Clone(i.Stored), maps.Clone(i.Logs)
	return i
}

// info is Info with the maps of the record, for a caller that does not keep it.
func (m *Member) info() Info {
	r := &m.record
	i := Info{
		Directory: r.Directory, Begun: r.Begun, Log: r.Log, Counts: m.counts(), Last: m.last, Broken: r.Broken, Policy: r.Policy,
		Left: r.Promised != 0, Runs: m.runs, Lives: m.runs && m.lives, Others: r.Others, Stored: r.Stored,
		Version: version, Logs: r.Logs, Stale: r.Stale, Logged: r.Logged, Since: r.Since, Ran: m.cfg.Ran,
		Released: r.Released, Learns: m.runs && m.learns,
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
