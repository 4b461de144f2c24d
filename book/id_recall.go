package book

// Ids that the market has forgotten (id_seal.go) come back with Recall commands, for one request.

// IDRecord is what is known of an id besides that it was used: nothing, what became of its order,
// or under which id that went on.
type IDRecord [8]uint64

// FindID gives the record to recall for an id; false: none of the sealed tables has it. find looks
// into one of them; 0 is the day's first.
func FindID(key IDKey, tables int, find func(table int, key IDKey) (IDRecord, bool)) (r IDRecord, found bool) {
	for i, oldest := tables-1, 0; i >= oldest; i-- { // the newest is right
		record, has := find(i, key)
		if !has {
			continue
		}
		r, found = record, true
		o := new(outcome).setWords(r)
		if o.number != forwarded {
			break
		}
		key, oldest, i = o.next().public(), i+1, tables // a later table has that id, or the market
	}
	return r, found
}

// Command is the Recall of a session's id.
func (r *IDRecord) Command(session uint16, id *ClientID) Command {
	c := Command{Kind: Recall, Session: session, ClientID: *id}
	for i, field := range c.recordFields() {
		*field = int64(r[i])
	}
	c.NextIn = r[7]
	return c
}

func (c *Command) recordFields() [7]*int64 {
	return [...]*int64{&c.Price, &c.Qty, &c.StopPrice, &c.Trail, &c.MinQty, &c.Display, &c.Expire}
}

// IDsToRecall gives the ids that the market looks up when it applies the command; nil: none.
func (c *Command) IDsToRecall() (ids [2]*ClientID) {
	switch c.Kind {
	case Enter, MassCancel:
		ids[0] = &c.ClientID
	case Cancel, Replace, Reduce:
		ids[0], ids[1] = &c.ClientID, &c.OrigID
	case Status:
		if c.Code != 'A' {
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

// In an outcome's number. No id has such a one.
const (
	// forwarded: it is no outcome, but says under which id an order went on.
	forwarded = 1 << 30
	// elsewhere: the order's ids are not in the market's present table.
	elsewhere = 1 << 29
)

func forwardTo(k idKey) outcome {
	return outcome{number: forwarded, id: k.lo, qty: k.hi, open: uint32(k.member)}
}

func (r *outcome) next() idKey { return idKey{r.id, r.qty, uint8(r.open) & 63} }

// foreign is the outcome as others than its table see it.
func (r *outcome) foreign() outcome {
	copied := *r
	if r.number != 0 && r.number != forwarded {
		copied.number = r.number&amended | elsewhere
	}
	return copied
}

// recalled is an id that the next command may ask for.
type recalled struct {
	key     idKey
	outcome outcome // zero: it leads to none
}

const (
	// recallsAtOnce is how many ids a command has.
	recallsAtOnce = 2
	// MaxRecalledLen is MaxCommandLen for a command with its Recalls, which have no OrigID.
	MaxRecalledLen = MaxCommandLen + recallsAtOnce*(MaxCommandLen-ClientIDLen)
)

func (m *Market) recall() {
	c, s := m.cmd, &m.sealing
	if len(s.forgotten) == 0 || len(s.recalled) == recallsAtOnce || c.ClientID[0] == 0 {
		return
	}
	key := makeKey(c.Session, &c.ClientID)
	if m.ids.number(key) != 0 || s.knows(key) {
		return // what is in memory is newer
	}
	var words IDRecord
	for i, field := range c.recordFields() {
		words[i] = uint64(*field)
	}
	words[7] = c.NextIn
	s.recalled = append(s.recalled, recalled{key, new(outcome).setWords(words).foreign()})
}

// matters tells whether there are ids besides those in the present table.
func (s *sealing) matters() bool { return s.table != nil || len(s.recalled) > 0 }

// knows tells whether an id is one of those.
func (s *sealing) knows(key idKey) bool {
	return s.recalledAs(key) != nil || s.table != nil && s.table.ids.blocks[s.table.ids.block(key)].seen>>key.member&1 != 0
}

func (s *sealing) recalledAs(key idKey) *outcome {
	for i := range s.recalled {
		if s.recalled[i].key == key {
			return &s.recalled[i].outcome
		}
	}
	return nil
}

// lead is what an id leads to, wherever it is: an open order that was located, or an outcome, which
// is valid until the next call, or nothing.
func (m *Market) lead(key idKey) (slot uint32, r *outcome) {
	s := &m.sealing
	if r = s.recalledAs(key); r != nil {
		if *r == (outcome{}) {
			return 0, nil
		} else if r.number != forwarded {
			return 0, r
		}
		key = r.next()
	}
	if t := s.table; t != nil && m.ids.number(key) == 0 {
		if slot, r = t.ids.follow(t.ids.number(key), &t.outcomes); r == nil {
			return slot, nil
		} else if r.number != forwarded {
			s.copy = r.foreign()
			return 0, &s.copy
		}
		key = r.next()
	}
	return m.ids.follow(m.ids.number(key), &m.outcomes)
}

// rememberOver is remember for a request about an order that is over. If that is elsewhere, the
// request's id gets a copy of its outcome.
func (m *Market) rememberOver(request place, over *outcome) {
	if over.number&elsewhere == 0 {
		m.remember(request, over.number)
	} else if t := &m.outcomes; m.remember(request, 0) {
		t.count++
		r := &t.list[t.count]
		*r = *over
		r.number = over.number&amended | m.ids.isOrder()
		m.ids.leads[r.number&lastNumber].order = uint32(t.count) | ended
	}
}
