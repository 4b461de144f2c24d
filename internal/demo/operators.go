package demo

import (
	"slices"
	"time"

	"exchange/internal/apikey"
	"exchange/internal/demo/market"
	"exchange/internal/reference"
)

// The demo follows what operators do to the firms' logins. The record keeps what they have revoked,
// and the handouts and cluster.json list only what works.

// operatorsPoll is how often the demo looks whether the reference data has changed.
const operatorsPoll = 500 * time.Millisecond

func loginsOf(data *reference.Data) []*reference.Entry {
	return slices.Concat(data.Entries(reference.Session), data.Entries(reference.Account))
}

// noteRevoked notes which of the keys and logins that the demo has given no longer work. A firm
// that has left the file has lost them by the demo's own doing, so its notes stay as they are.
func (r *round) noteRevoked(now *state, applied *reference.Data) {
	record := r.market.Record
	for name, member := range record.Members {
		if member.Standing == market.Present {
			member.KeyRevoked = !now.hasKey(r.keyOf(name))
		}
	}
	for _, e := range loginsOf(applied) {
		login, member := record.Login(e.Key), record.Members[ownerOf(e)]
		if login != nil && (member == nil || !member.Standing.IsOut()) {
			login.Revoked = !now.hasLogin(e)
		}
	}
}

func (r *round) keyOf(firm string) apikey.Credentials {
	return r.market.Record.Key(firm, r.cluster.KeySeed())
}

// publishLogins reads the state, and brings the record, the handouts and cluster.json up to date.
func (r *round) publishLogins() error {
	now, err := r.readState()
	if err != nil {
		return err
	}
	r.noteRevoked(now, r.wanted)
	var keys []apikey.Credentials
	for _, name := range r.firmNames() {
		if key := r.keyOf(name); now.hasKey(key) {
			keys = append(keys, key)
		}
	}
	var withheld []string
	for _, e := range loginsOf(r.wanted) {
		if !now.hasLogin(e) {
			withheld = append(withheld, e.Name)
		}
	}
	err = r.saveRecord()
	if err == nil {
		err = r.cluster.Offer(keys, withheld)
	}
	if err == nil {
		err = r.writeHandouts(now)
	}
	return err
}

// followOperators publishes the logins whenever the reference data changes, until the round ends.
func (r *round) followOperators() {
	var revision uint64
	for said := ""; r.sleep(operatorsPoll); {
		survey := r.cluster.Client().Look(r.cluster.HTTP(), false)
		leader := survey.Status(survey.Leader)
		if leader == nil || leader.Reference.Revision == revision {
			continue
		}
		r.publishing.Lock()
		err := r.publishLogins()
		r.publishing.Unlock()
		if err == nil {
			revision, said = leader.Reference.Revision, ""
		} else if r.ctx.Err() == nil && err.Error() != said {
			said = err.Error()
			r.options.Notice("the handouts may be out of date: " + said)
		}
	}
}

// noteLastRevoked notes what operators have revoked since followOperators last looked. A reset is
// also the way out of a cluster without a leader, so the older notes have to do then.
func (r *round) noteLastRevoked() {
	if r.options.isLesson() && r.cluster.Client().Look(r.cluster.HTTP(), false).Leader != 0 {
		r.publishing.Lock()
		defer r.publishing.Unlock()
		_ = r.publishLogins()
	}
}
