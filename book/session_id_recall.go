package book

import (
	"unsafe"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// Ids that the market has forgotten (session_id_seal.go) come back with Recall commands, for one request.

// IDRecord is what is known of an id besides that it was used: nothing, what became of its order,
// or under which id that went on.
type IDRecord [8]uint64

// FindID returns the record to recall for an id; false: none of the sealed tables has it. find
// looks into one of them; 0 is the day's first.
func FindID(key IDKey, tables int, find func(table int, key IDKey) (IDRecord, bool)) (r IDRecord, found bool) {
	for i, oldest := tables-1, 0; i >= oldest; i-- { // the newest is right
		record, has := find(i, key)
		if !has {
			continue
		}
		r, found = record, true
		next, forwarded := r.outcome().Next()
		if !forwarded {
			break
		}
		key, oldest, i = publicKey(next), i+1, tables // a later table has that id, or the market
	}
	return r, found
}

func (r *IDRecord) outcome() *clientid.Outcome { return (*clientid.Outcome)(unsafe.Pointer(r)) }
func recordOf(o clientid.Outcome) IDRecord     { return IDRecord(state.Words(&o)) }

func (m *Market) recall() {
	r := m.cmd.recalled()
	if day := m.past.Oldest(); m.cmd.Code != recallPast || !m.rules.keepsPastOutcomes() {
		m.ids.Recall(m.cmd.Session, m.cmd.ClientID.raw(), *r.outcome())
	} else if day != nil {
		day.Recall(m.cmd.Session, m.cmd.ClientID.raw(), *r.outcome())
	}
}

func (m *Market) endRecall() {
	m.ids.EndRecall()
	if day := m.past.Oldest(); day != nil {
		day.EndRecall()
	}
}

// PastIDToRecall returns the id that the market also looks up among those of earlier days; nil:
// none. Such a command has only that one id to recall.
func (c *Command) PastIDToRecall() (id *ClientID) {
	switch {
	case c.Kind == Status && c.Code != StatusOfAll:
		id = &c.OrigID
	case c.Kind == Enter && c.Flags&PossResend != 0:
		id = &c.ClientID
	}
	if id == nil || id[0] <= NumberedID {
		return nil
	}
	return id
}

// IDsToRecall returns the ids that the market looks up when it applies the command; nil: none.
func (c *Command) IDsToRecall() (ids [2]*ClientID) {
	switch c.Kind {
	case Enter, MassCancel:
		ids[0] = &c.ClientID
	case Cancel, Replace, Reduce:
		ids[0], ids[1] = &c.ClientID, &c.OrigID
	case Status:
		if c.Code != StatusOfAll {
			ids[1] = &c.OrigID
		}
	}
	if ids[0] != nil && ids[0][0] <= NumberedID { // a session knows which numbers it has used
		ids[0] = nil
	}
	if ids[1] != nil && ids[1][0] == 0 {
		ids[1] = nil
	}
	return ids
}

// MaxRecalledLen is MaxCommandLen for a command with its Recalls, which have no OrigID.
const MaxRecalledLen = MaxCommandLen + clientid.RecallsAtOnce*(MaxCommandLen-ClientIDLen)
