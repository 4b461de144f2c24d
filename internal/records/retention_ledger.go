package records

import (
	"fmt"
	"time"
)

// In a market with funds, the records are the only source of the ledger and of the complete audit
// log. So a separate warning tells the operator which day will be removed next, and when.

// LedgerLoss names the day whose ledger and audit log will be removed next, and the time of the
// removal. If the cause is lack of space, the time is an estimate.
type LedgerLoss struct {
	Day string    `json:"day"`
	At  time.Time `json:"at"`
}

// shortestGrowth is the least time over which the growth of the records is measured.
const shortestGrowth = time.Hour

// warnOfLedger warns that a day's ledger will be lost if the oldest part will be removed within
// warnAhead, or if the space for records is nearly full.
func (r *trimPass) warnOfLedger(s *Status, warn func(topic, format string, values ...any)) {
	if len(r.parts) == 0 || !r.hasFunds.Load() {
		return
	}
	oldest := r.parts[0]
	at := r.now.Add(r.untilFull())
	why := fmt.Sprintf("at about %s, when the records reach the %s that %s allows",
		at.UTC().Format(time.RFC3339), Size(r.room), r.limit)
	if oldest != newest(r.parts) && r.removalOf(oldest).Before(at) {
		at = r.removalOf(oldest)
		why = fmt.Sprintf("at %s (records.days = %d)", at.UTC().Format(time.RFC3339), r.o.Days)
	}
	if at.Sub(r.now) > warnAhead && !s.NearlyFull {
		return
	}
	s.LedgerLoss = &LedgerLoss{oldest.name(), at.UTC()}
	warn("ledger of "+oldest.day(), "the ledger and the audit log of day %[1]s will be removed with its daily "+
		"records %[2]s, and customers can then no longer read that day. To keep them, raise that limit, or move "+
		"the day elsewhere (exchange records move -c FILE --to DIR), or save them: "+
		"exchange ledger -c FILE --day %[1]s -o OUTPUT, and again with --audit-log", oldest.name(), why)
}

// untilFull estimates how long it will take the records to fill their space. It assumes that they
// grow daily by the size of their largest day, or at their average rate if that is higher.
func (r *trimPass) untilFull() time.Duration {
	const never = 100 * 365 * oneDay
	used := bytesOf(r.parts)
	age := max(r.now.Sub(r.parts[0].Began), shortestGrowth)
	perDay := max(float64(used)*float64(oneDay)/float64(age), 1)
	days := map[string]int64{}
	for _, p := range r.parts {
		days[p.day()] += p.bytes
		perDay = max(perDay, float64(days[p.day()]))
	}
	left := float64(max(r.room-used, 0)) / perDay * float64(oneDay)
	return time.Duration(min(left, float64(never)))
}

// SetHasFunds tells the Keeper whether the market has a ledger, whose removal needs a separate
// warning. Any goroutine may call it.
func (k *Keeper) SetHasFunds(has bool) { k.hasFunds.Store(has) }
