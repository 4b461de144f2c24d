package book

import "fmt"

// The rules by which a market executes its commands have a version, which is part of its state. A
// program may know newer rules than those in force: it applies each command under the version at
// its index, so a log is replayed as it was executed, and replicas of two builds stay equal. The
// command RaiseBehaviour brings a newer version into force, once every replica's program knows it.
//
//	1  the rules before versions were counted
//	2  NewDay
//	3  shares of a day's client ids; higher bounds (Limits.Earlier)
//	4  many orders end in pieces; shares of the places for open orders; Operate; an order's optional fields have a number of its day
//	5  AddSession changes the settings of a session that is there; a Replace may say whether a post-only order slides
//	6  a MassCancel that is sent again gets its report; a Status of all orders has the oldest first; Triggered and Reduced may be Amended; shares of the trailing stops
//	7  SetBounds
//	8  SealIDs, ForgetIDs and Recall
//	9  the Logon of an OUCH session leaves its Proof
//	10 records (command_record.go), with Listing; named sections in snapshots
//	11 the second day: the schedule is state; reports and outcomes outlive a reset; OUCH as revision 1.04 specifies it
//	12 records change the reference data (reference.go); a halt of the whole market; ActionNote
//	13 phases, auctions, corridors, limits and trade cancel (day_instrument.go)
//	14 one command does bounded work; hidden orders and rights are checked in the order of the log;
//	   one last price; void orders do not trade; limits and the collar bound every fill
//	15 a request waits for its turn in a busy instrument (match_turn.go); work is charged to firms
//	   (match_shares.go); no order trades after its own mass cancel; shares of the price nodes;
//	   transfer ids last (ledger_ids.go); a name that is added again is a new person (reference_persons.go)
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

// takesTurns reports whether requests wait for their turn, and firms have shares of the work.
func (rules rulesVersion) takesTurns() bool { return rules >= TurnsBehaviour }

// setsTimeBack reports whether an operator can take the market's time back.
func (rules rulesVersion) setsTimeBack() bool { return rules >= TurnsBehaviour }

// operatorPassesPoint reports whether an operator's phase replaces a calendar's point that is due.
func (rules rulesVersion) operatorPassesPoint() bool { return rules >= TurnsBehaviour }

// treatsHistoriesAlike reports whether every new history skips ids, ends the connections as lost,
// and has a line in the audit log. Before, only a takeover skips ids.
func (rules rulesVersion) treatsHistoriesAlike() bool { return rules >= TurnsBehaviour }

// hasFeeDecimals reports whether a listing may give its fees more decimals (Decimals.WithFee).
func (rules rulesVersion) hasFeeDecimals() bool { return rules >= TurnsBehaviour }

// paysRebatesAsParty reports whether the payee's balance also pays the rebates of its own trades.
func (rules rulesVersion) paysRebatesAsParty() bool { return rules >= TurnsBehaviour }

// boundsTradeChanges reports whether required cover, the minimum value and the orders' limits hold
// for trade cancels and corrections.
func (rules rulesVersion) boundsTradeChanges() bool { return rules >= TurnsBehaviour }

// valuesBySizeAndFunds reports whether an order with a size and funds is worth the lower of them.
func (rules rulesVersion) valuesBySizeAndFunds() bool { return rules >= TurnsBehaviour }

// keepsTransferIDs reports whether a transfer's id is kept for good, and may be long.
func (rules rulesVersion) keepsTransferIDs() bool { return rules >= TurnsBehaviour }

// keepsRoutineApart reports whether transfers and sign-ups have their own lists in the audit log.
func (rules rulesVersion) keepsRoutineApart() bool { return rules >= TurnsBehaviour }

// knowsPersons reports whether a participant's name that is added again means a new person.
func (rules rulesVersion) knowsPersons() bool { return rules >= TurnsBehaviour }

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
		m.details.renews = to >= piecesBehaviour
		m.bound()
		if m.day.session == (ClientID{}) && len(m.cmd.ClientID.Text()) <= maxFeedSession {
			m.day.session = textOnly(&m.cmd.ClientID)
		}
	}
}
