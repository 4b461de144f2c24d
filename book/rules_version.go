package book

import "fmt"

// The rules by which a market executes its commands have a version, which is part of its state. A
// program may know newer rules than those in force: it applies each command under the version at
// its index, so a log is replayed as it was executed, and replicas of two builds stay equal. The
// command RaiseBehaviour brings a newer version into force, once every replica's program knows it.
//
// rules_names.go names each rule, and so tells what each version has changed. Only that file, this
// one, the table recordKinds and the layout of snapshots compare versions.
const (
	firstBehaviour = 1
	knownBehaviour = 15
	// NewestBehaviour is version 9. An exported constant keeps its value.
	//
	// Deprecated: KnownBehaviour gives the newest version.
	NewestBehaviour = 9
	// DayBehaviour is the first one that has NewDay, and a state that tells of the day.
	DayBehaviour   = 2
	shareBehaviour = 3
	// OperateBehaviour is the first one that has Operate.
	OperateBehaviour = 4
	piecesBehaviour  = 4
	placesBehaviour  = 4
	// SettingsBehaviour is the first one in which AddSession changes a session.
	SettingsBehaviour = 5
	slideBehaviour    = 5
	answersBehaviour  = 6
	// BoundsBehaviour is the first one that has SetBounds.
	BoundsBehaviour = 7
	// SealBehaviour is the first one in which client ids can leave the memory.
	SealBehaviour      = 8
	ouchProofBehaviour = 9
	// RecordBehaviour is the first one that has records.
	RecordBehaviour = 10
	// secondDayBehaviour is the first one in which nothing is lost or repeated across a new day.
	secondDayBehaviour = 11
	// FiguresBehaviour is the first one whose replicas keep trades and candles from day to day.
	FiguresBehaviour = secondDayBehaviour
	// ReferenceBehaviour is the first one in which reference data can be changed and removed.
	ReferenceBehaviour = 12
	// VenueBehaviour is the first one that has phases, auctions, corridors, limits and TradeCancel.
	VenueBehaviour = 13
	// IsolationBehaviour is the first one in which no firm can delay or observe the others.
	IsolationBehaviour = 14
	// TurnsBehaviour is the first one in which a request waits for its turn in a busy instrument.
	TurnsBehaviour = 15
)

// rulesVersion is one of those versions.
type rulesVersion uint8

// KnownBehaviour returns the newest version that this program knows, as the Code of RaiseBehaviour.
func KnownBehaviour() byte { return knownBehaviour }

// Behaviour returns the version of the rules in force.
func (m *Market) Behaviour() int { return int(m.rules) }

// raiseBehaviour brings a newer version into force; an older one, or the same, changes nothing.
func (m *Market) raiseBehaviour() {
	switch to := rulesVersion(m.cmd.Code); {
	case to > knownBehaviour:
		panic(fmt.Sprintf("book: cluster version %d takes effect, this program knows 1 to %d: run the newer program "+
			"on this replica", to, knownBehaviour))
	case to > m.rules:
		if m.rules < shareBehaviour && to >= shareBehaviour {
			m.sessions.RenewShares(true)
		}
		if m.rules < DayBehaviour {
			m.day.began = m.counters.time
		}
		if m.rules < secondDayBehaviour && to >= secondDayBehaviour && m.day.streams != (ClientID{}) {
			m.delivery.noteEarlierResets(m.sessions.All, m.day.began, m.counters.time)
		}
		if m.rules < VenueBehaviour && to >= VenueBehaviour {
			m.beginVenue()
		}
		if m.rules < IsolationBehaviour && to >= IsolationBehaviour {
			m.boundWork()
			m.beginHorizons()
			m.anchorWaiting()
		}
		m.rules = to
		m.details.renews = to.renewsDetails()
		m.bound()
		if m.day.session == (ClientID{}) && len(m.cmd.ClientID.Text()) <= maxFeedSession {
			m.day.session = textOnly(&m.cmd.ClientID)
		}
	}
}
