package play

import (
	"fmt"
	"maps"
	"math"
)

// Result counts what a player has done. Without other traders, the first six fields equal those of
// `exchange replay`, whose rejected requests are Gone and Rejected together.
type Result struct {
	// Orders counts the flow's orders, cancels and replacements.
	Orders   int `json:"orders"`
	Accepted int `json:"accepted"`
	Trades   int `json:"trades"`
	// Volume is in lots.
	Volume  uint64 `json:"volume"`
	Resting int    `json:"resting"`
	// TradeHash covers the trades in which the flow has both sides.
	TradeHash string `json:"trade_hash"`
	// WithOthers counts those of the Trades that have another trader on one side.
	WithOthers       int    `json:"trades_with_others"`
	VolumeWithOthers uint64 `json:"volume_with_others"`
	// RecordedTrades and RecordedVolume are the file's trades of displayed orders outside auctions,
	// as far as it was played. An order-flow file has none.
	RecordedTrades int    `json:"recorded_trades"`
	RecordedVolume uint64 `json:"recorded_volume"`
	// Stale counts the orders that were cancelled because a later line proved them gone.
	Stale int `json:"stale"`
	// Gone counts the cancels, reductions and replacements of orders that had ended.
	Gone        int            `json:"gone"`
	Rejected    int            `json:"rejected"`
	RejectedFor map[string]int `json:"rejected_for"`
	// Unknown counts the file's messages about orders that it has not added, and Hidden its trades
	// of hidden orders and auctions. Neither is played.
	Unknown int `json:"unknown"`
	Hidden  int `json:"hidden"`
	// Loops counts the times that the file has begun again.
	Loops       int     `json:"loops"`
	Reconnected int     `json:"reconnected"`
	Seconds     float64 `json:"seconds"`
	// Warnings has a sentence for each large difference between the replay and its file.
	Warnings []string `json:"warnings"`

	// These sums include the quantities that are no whole lots.
	recordedLots, orderedLots, rejectedLots float64
	// missing counts the file's open orders that wait for the market to accept orders again.
	missing int
}

func (r *Result) reject(reason string, lots float64) {
	r.Rejected++
	r.RejectedFor[reason]++
	r.rejectedLots += lots
}

// snapshot returns the result so far. The caller holds the session's lock.
func (p *player) snapshot() Result {
	r := p.result
	r.TradeHash, r.RejectedFor, r.missing = p.hash.String(), maps.Clone(r.RejectedFor), p.countMissing()
	r.RecordedVolume = uint64(min(math.Round(r.recordedLots), math.MaxInt64))
	return r
}

// toleratedPercent is the difference between a replay and its file that needs no warning.
const toleratedPercent = 5

func differs(made, recorded uint64) bool {
	return float64(max(made, recorded)-min(made, recorded)) > float64(recorded)*toleratedPercent/100
}

// warnings says how far a replay is from its file, if that is far.
func (r *Result) warnings() []string {
	all := []string{}
	made := r.Trades - r.WithOthers
	if r.RecordedTrades > 0 &&
		(differs(uint64(made), uint64(r.RecordedTrades)) || differs(r.Volume-r.VolumeWithOthers, r.RecordedVolume)) {
		text := fmt.Sprintf("the replay differs from the file: the file has %d trades of %d lots, and its orders "+
			"made %d trades of %d lots with each other", r.RecordedTrades, r.RecordedVolume, made,
			r.Volume-r.VolumeWithOthers)
		if r.WithOthers > 0 {
			text += fmt.Sprintf("; %d more trades were with other traders", r.WithOthers)
		}
		if r.Rejected > 0 {
			text += fmt.Sprintf("; %d orders were rejected", r.Rejected)
		}
		if r.Unknown > 0 {
			text += fmt.Sprintf("; %d messages are about orders that the file has not added", r.Unknown)
		}
		all = append(all, text)
	}
	if r.Rejected*100 > (r.Accepted+r.Rejected)*toleratedPercent {
		all = append(all, fmt.Sprintf(
			"the book differs from the file's: %d of %d orders were rejected, mostly because %s",
			r.Rejected, r.Accepted+r.Rejected, r.commonestReason()))
	} else if r.rejectedLots*100 > r.orderedLots*toleratedPercent {
		all = append(all, fmt.Sprintf(
			"the book differs from the file's: orders for %.0f of %.0f lots were rejected, mostly because %s",
			r.rejectedLots, r.orderedLots, r.commonestReason()))
	}
	if r.missing > 0 {
		all = append(all, fmt.Sprintf("the book lacks %d of the file's open orders, because the market "+
			"accepted no orders at the end", r.missing))
	}
	return all
}

func (r *Result) commonestReason() (commonest string) {
	for reason, count := range r.RejectedFor {
		if most := r.RejectedFor[commonest]; count > most || count == most && reason < commonest {
			commonest = reason
		}
	}
	return commonest
}
