package oldids

import "exchange/book"

// A view is an immutable list of a market's sealed tables of ids, the oldest first.
type view struct {
	store *Store
	parts []part
	// past is how many of the first tables belong to an earlier day. Only a few commands need to
	// search those tables.
	past           int
	today, earlier prefilter
}

// A prefilter decides, without reading the disk, whether a group of sealed tables may contain an
// id.
type prefilter struct {
	// filters has the Bloom filters of the tables that are on disk, and tables has the tables that
	// are still in memory.
	filters []filter
	tables  []*book.IDTable
}

// A part is one sealed table in a view. It refers to the table's file, or to the table in memory
// while the file is being written.
type part struct {
	file  *index
	table *book.IDTable
}

// view returns a view of the tables with the given marks, which the caller must release. It panics
// if a table is neither stored nor being written.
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

// hold keeps the market from reusing the memory of the view's tables until release is called.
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

// ids returns the number of ids in today's files.
func (v *view) ids() (n int) {
	for _, p := range v.parts[v.past:] {
		if p.file != nil {
			n += p.file.ids
		}
	}
	return n
}

// mayConcern reports whether the view's tables may contain one of a command's ids. It reads no
// file.
func (v *view) mayConcern(c *book.Command) bool {
	ids := c.IDsToRecall()
	return v.today.mayHave(c.Session, ids[0]) || v.today.mayHave(c.Session, ids[1]) ||
		v.earlier.mayHave(c.Session, c.PastIDToRecall())
}

func (s *prefilter) mayHave(session uint16, id *book.ClientID) bool {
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

// A reader looks up the ids of a batch of commands in a view. It keeps the files open between the
// commands.
type reader struct {
	*view
	open map[*index]content
	// The next three fields cache the bucket that was read last, with its file and its number.
	// Consecutive ids are usually in the same bucket.
	lastFile *index
	number   int
	bucket   []byte
	// err is the first read error. The field lastFile then identifies the file that caused it.
	err error
}

// withRecalls looks up the ids of the commands. It returns the commands, each preceded by a Recall
// command for every id that was found. It waits for the disk. After a read error, it tries to
// repair the file before it returns the error.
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
		v.store.repair(r.lastFile.mark, r.err)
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
	if number := x.bucket(p); x != r.lastFile || number != r.number {
		r.lastFile, r.number = x, number
		r.bucket, r.err = r.read()
		if r.err != nil {
			return record, false
		}
	}
	record, found, r.err = findIn(r.bucket, key)
	return record, found
}

func (r *reader) read() ([]byte, error) {
	if r.open[r.lastFile] == nil {
		file, err := r.store.folder.open(r.lastFile.mark)
		if err != nil {
			return nil, err
		}
		r.open[r.lastFile] = file
	}
	return r.lastFile.readBucket(r.open[r.lastFile], r.number)
}
