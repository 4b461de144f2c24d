package book

import "fmt"

// The market's rules have a version, the cluster version. The Go names call it a behaviour. The
// version is part of the replicated state. A program may know newer rules than those in effect, and
// it applies each command under the version that was in effect at that point of the log. So a
// replay gives the original results, and replicas with different builds stay equal. The command
// RaiseBehaviour puts a newer version into effect, once every replica's program knows it.
//
// The files rules_names*.go name each rule, and so list what each version has changed. Code that
// depends on a rule should call its named method instead of comparing versions.
const (
	firstBehaviour = 1
	knownBehaviour = SafeBehaviour
	// NewestBehaviour was the newest cluster version when it was introduced. It stays 9, because an
	// exported constant must never change its value.
	//
	// Deprecated: KnownBehaviour gives the newest version.
	NewestBehaviour = 9
	// DayBehaviour is the first version that has NewDay, and that keeps the trading day in the
	// state.
	DayBehaviour   = 2
	shareBehaviour = 3
	// OperateBehaviour is the first version that has the command Operate.
	OperateBehaviour = 4
	piecesBehaviour  = 4
	placesBehaviour  = 4
	// SettingsBehaviour is the first version in which AddSession can change an existing session.
	SettingsBehaviour = 5
	slideBehaviour    = 5
	answersBehaviour  = 6
	// BoundsBehaviour is the first version that has the command SetBounds.
	BoundsBehaviour = 7
	// SealBehaviour is the first version in which older client order ids can move from memory to
	// disk.
	SealBehaviour      = 8
	ouchProofBehaviour = 9
	// RecordBehaviour is the first version in which the log can carry a change of the reference
	// data as a Record.
	RecordBehaviour = 10
	// secondDayBehaviour is the first version that carries unconfirmed reports, and the final
	// states of ended orders, over to the next trading day.
	secondDayBehaviour = 11
	// FiguresBehaviour is the first version in which replicas keep trades and candles from day to
	// day.
	FiguresBehaviour = secondDayBehaviour
	// ReferenceBehaviour is the first version in which reference data can be changed and removed.
	ReferenceBehaviour = 12
	// VenueBehaviour is the first version that has phases, auctions, price bands, risk limits and
	// trade cancels.
	VenueBehaviour = 13
	// IsolationBehaviour is the first version that limits how far one firm can delay other firms,
	// or learn of their hidden orders.
	IsolationBehaviour = 14
	// TurnsBehaviour is the first version in which a request waits, unanswered, while an earlier
	// order in its instrument is still being matched.
	TurnsBehaviour = 15
	// MakersBehaviour is the first version in which a mass cancel takes effect at once, and in
	// which quoting uses up nothing that only a new day frees.
	MakersBehaviour = 16
	// contractsBehaviour is the first version in which a FIX report counts as received only by
	// proof, and in which a reset forgets an OUCH account's UserRefNums.
	contractsBehaviour = 17
	// repeatsBehaviour is the first version that repeats reports for a FIX client that has reset
	// too early, and for an OUCH client whose old connection is still open.
	repeatsBehaviour = 18
	// olderPriceBehaviour is the first version in which two all-or-none orders trade at the price
	// of the older one.
	olderPriceBehaviour = 19
	// SafeBehaviour is the first version in which an order needs cover without any setting.
	SafeBehaviour = 20
)

// rulesVersion is a cluster version. Its methods report which rules the version has.
type rulesVersion uint8

// KnownBehaviour returns the newest cluster version that this program knows. The result can be used
// as the Code of a RaiseBehaviour command.
func KnownBehaviour() byte { return knownBehaviour }

// Behaviour returns the cluster version that is in effect.
func (m *Market) Behaviour() int { return int(m.rules) }

// raiseBehaviour puts a newer cluster version into effect, and sets up the state that its rules
// need. A version that is not newer changes nothing. A version that this program does not know
// causes a panic.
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
		if !m.rules.remembersEarlierNumbers() && to.remembersEarlierNumbers() {
			m.sessions.BeginDays()
		}
		beginsCover := !m.rules.requiresCover() && to.requiresCover()
		m.rules = to
		m.details.renews = to.renewsDetails()
		m.applyBounds()
		if m.day.session == (ClientID{}) && len(m.cmd.ClientID.Text()) <= maxFeedSession {
			m.day.session = textOnly(&m.cmd.ClientID)
		}
		if beginsCover {
			m.beginCover()
		}
	}
}
