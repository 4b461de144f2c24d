package oldids

import "exchange/book"

// view has the sealed tables of a state, the oldest first. It never changes.
type view struct {
	store *Store
	parts []part
	// past is how many of the parts are of an earlier day. Only few commands ask about those.
	past           int
	today, earlier sieve
}

// sieve tells which ids some parts may have.
type sieve struct {
	// filters are those of the files, tables the parts that are not on disk yet.
	filters []filter
	tables  []*book.IDTable
}

// part is a file, or the table while that is written.
type part struct {
	file  *index
	table *book.IDTable
}

// view gives one that is held. The store has all these tables, or is writing them.
func (s *Store) view(marks []uint64, past int) *view {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.needed = [2][]uint64{marks}
	v := &view{store: s, past: past}
	for i, mark := range marks {
		of := &v.today
		if i < past {
			of = &v.earlier
		}
		if x := s.files[mark]; x != nil {
			v.parts, of.filters = append(v.parts, part{file: x}), append(of.filters, x.filter)
		} else if t := s.writing[mark]; t != nil {
			v.parts, of.tables = append(v.parts, part{table: t}), append(of.tables, t)
		} else {
			panic("oldids: the state has forgotten " + Name(mark) + ", which this replica lacks")
		}
	}
	v.hold()
	return v
}

// hold keeps the market from using the tables again, until release.
func (v *view) hold() {
	for _, p := range v.parts {
		if p.table != nil {
			p.table.Hold()
		}
	}
}

func (v *view) release() {
	for _, p := range v.parts {
		if p.table != nil {
			p.table.Release()
		}
	}
}

// ids is how many today's files have.
func (v *view) ids() (n int) {
	for _, p := range v.parts[v.past:] {
		if p.file != nil {
			n += p.file.ids
		}
	}
	return n
}

// mayConcern tells whether a command may have an id that is here. It reads no file.
func (v *view) mayConcern(c *book.Command) bool {
	ids := c.IDsToRecall()
	return v.today.mayHave(c.Session, ids[0]) || v.today.mayHave(c.Session, ids[1]) ||
		v.earlier.mayHave(c.Session, c.PastIDToRecall())
}

func (s *sieve) mayHave(session uint16, id *book.ClientID) bool {
	if id == nil || len(s.filters)+len(s.tables) == 0 {
		return false
	}
	key := book.KeyOf(session, id)
	if anyHas(s.filters, probeOf(key.Family)) {
		return true
	}
	for _, t := range s.tables {
		if _, found := t.Find(key); found {
			return true
		}
	}
	return false
}

// reader reads the files of a view for some commands in a row.
type reader struct {
	*view
	open map[*index]content
	// The bucket that was read last: ids that count up lie in the same.
	of     *index
	number int
	bucket []byte
	// err is the first one; of is the file then.
	err error
}

// withRecalls gives the commands, each behind the Recalls that it needs. It waits for the disk, and
// after an error for the repair of the file.
func (v *view) withRecalls(commands []book.Command) (all []book.Command, err error) {
	r := reader{view: v, open: map[*index]content{}}
	for i := range commands {
		c := &commands[i]
		for _, id := range c.IDsToRecall() {
			if id == nil {
				continue
			}
			if record, found := book.FindID(book.KeyOf(c.Session, id), len(v.parts)-v.past, r.findToday); found {
				all = append(all, record.Command(c.Session, id))
			}
		}
		if id := c.PastIDToRecall(); id != nil {
			if record, found := book.FindID(book.KeyOf(c.Session, id), v.past, r.find); found {
				all = append(all, record.PastCommand(c.Session, id))
			}
		}
		all = append(all, *c)
	}
	for _, file := range r.open {
		file.Close()
	}
	if r.err != nil {
		v.store.repair(r.of.mark, r.err)
	}
	return all, r.err
}

func (r *reader) findToday(table int, key book.IDKey) (book.IDRecord, bool) {
	return r.find(r.past+table, key)
}

func (r *reader) find(table int, key book.IDKey) (record book.IDRecord, found bool) {
	x, p := r.parts[table].file, probeOf(key.Family)
	if x == nil {
		return r.parts[table].table.Find(key)
	}
	if r.err != nil || !x.filter.has(p) {
		return record, false
	}
	if number := x.bucket(p); x != r.of || number != r.number {
		r.of, r.number = x, number
		r.bucket, r.err = r.read()
		if r.err != nil {
			return record, false
		}
	}
	record, found, r.err = findIn(r.bucket, key)
	return record, found
}

func (r *reader) read() ([]byte, error) {
	if r.open[r.of] == nil {
		file, err := r.store.folder.open(r.of.mark)
		if err != nil {
			return nil, err
		}
		r.open[r.of] = file
	}
	return r.of.readBucket(r.open[r.of], r.number)
}
