package redis

// requests passes on a client's commands, in pieces as they come, and replaces the refused ones.
// redis-server gets no inline command, nothing after a mistake, and no empty command while answers
// are counted.
type requests struct {
	rest   []byte // not passed on yet
	unsent []byte // goes before a mistake
	broken bool   // there was a mistake: redis-server says so and closes the connection

	// Of the present command.
	head    head
	words   int    // still to come
	skip    int    // bytes of the present word that are still to come, with its end
	name    string // see specialName
	script  bool   // it chooses its own answer
	refused string // why it is dropped
	defines []definition

	queued []definition // take effect with EXEC
	owed   bool         // the server may still have answers to earlier calls of pass

	whole       int          // so many commands ended in what pass returned last,
	end         int          // the last one there
	data        bool         // the answers to some of them may tell something about data
	scripted    bool         // some of them choose their own answers
	defined     []definition // what they define
	more        bool         // pass has to be called again, with nothing new
	transaction bool         // what follows becomes part of a transaction
	unusual     bool         // there was an unusual command, or a mistake
}

// pass appends to dst, which is empty, what redis-server gets for b.
func (r *requests) pass(dst, b []byte) []byte {
	r.whole, r.end, r.defined, r.more, r.data, r.scripted = 0, 0, nil, false, false, false
	kept := len(r.rest) > 0
	if kept {
		b = append(r.rest, b...)
	}
	for n := -1; n != 0 && len(b) > 0 && !r.broken; b = b[n:] {
		if r.words > 0 || r.skip > 0 {
			dst, n = r.passWord(dst, b)
		} else {
			dst, n = r.begin(dst, b)
		}
	}
	switch {
	case len(b) == 0 || r.broken:
		r.rest = nil
	case kept:
		r.rest = b
	default:
		r.rest = append([]byte(nil), b...)
	}
	return dst
}

// begin passes on the beginning of a command, and returns how much of b that is; 0: not yet.
func (r *requests) begin(dst, b []byte) (out []byte, n int) {
	h := &r.head
	switch {
	case !h.read(b, wantsWord):
		return dst, 0
	case h.mistake != nil:
		return r.fail(dst, h.mistake), 0
	case h.count == 0 && r.unusual: // an empty command uses up CLIENT REPLY SKIP
		return append(dst, "*0\r\n"...), h.size
	case h.count == 0:
		return dst, h.size
	}
	name := specialName(h.words)
	if name != "" {
		odd := unusual[name] || r.mayLoseAnswer(name, h)
		if r.waits(odd || mayWait[name] && !r.transaction) {
			return dst, 0
		}
		r.unusual = r.unusual || odd
	}
	r.name, r.words, r.refused = name, h.count-len(h.words), r.refusal(name, h)
	if r.refused != "" {
		r.name, r.script = "", false
		return r.ended(dst), h.size
	}
	r.script = ofModule(h.words[0])
	if name != "" {
		r.note(name, h)
	}
	if h.inline {
		return r.ended(appendCommand(dst, texts(h.words)...)), h.size
	}
	return r.ended(append(dst, b[:h.size]...)), h.size
}

// mayLoseAnswer tells whether a command is a login behind other commands. From 7.2 on, redis-server
// gives no answer to a wrong password while it has other answers to send.
func (r *requests) mayLoseAnswer(name string, h *head) bool {
	return (name == "AUTH" || name == "HELLO" && h.count > 4) && (r.owed || r.whole > 0 || r.transaction)
}

// note remembers what a special command means for those after it.
func (r *requests) note(name string, h *head) {
	r.script = scripts[name]
	r.define(name, h)
	switch {
	case name == "MULTI" && h.count == 1:
		r.transaction = true
	case name == "EXEC", (name == "DISCARD" || name == "RESET") && h.count == 1:
		r.transaction, r.queued = false, nil
	}
}

// passWord passes on the length of a word, or a part of the word.
func (r *requests) passWord(dst, b []byte) (out []byte, n int) {
	if r.skip > 0 {
		n = min(r.skip, len(b))
		r.skip -= n
	} else {
		size, next, ok := header(b, '$')
		switch {
		case next == 0:
			return dst, 0
		case !ok && r.refused != "":
			return r.fail(dst, append([]byte("*1\r\n"), withoutNUL(b[:next])...)), 0
		case !ok:
			return r.fail(dst, withoutNUL(b[:next])), 0
		}
		n, r.skip, r.words = next, size+2, r.words-1
	}
	if r.refused == "" {
		dst = append(dst, b[:n]...)
	}
	return r.ended(dst), n
}

// ended counts the present command if it is complete. Every command gets one answer, but for the
// unusual ones.
func (r *requests) ended(dst []byte) []byte {
	if r.words > 0 || r.skip > 0 {
		return dst
	}
	if r.refused != "" {
		dst = appendRefusal(dst, r.refused, r.transaction)
	}
	for _, d := range r.defines {
		r.defined = append(r.defined, definition{r.whole, d.words})
	}
	r.data, r.scripted = r.data || r.name == "" || !dataless[r.name], r.scripted || r.script
	r.defines, r.whole, r.end = nil, r.whole+1, len(dst)
	return dst
}

// fail passes on a mistake. The beginning of its command waits with it: Redis 8.8 does not report a
// mistake that comes later than that.
func (r *requests) fail(dst, mistake []byte) []byte {
	if r.waits(true) {
		r.unsent = append([]byte(nil), dst[r.end:]...)
		return dst[:r.end]
	}
	r.broken, r.unusual = true, true
	return append(append(dst, r.unsent...), mistake...)
}

// waits tells whether what needs a batch of its own has to wait for the commands before it.
func (r *requests) waits(apart bool) bool {
	r.more = apart && r.whole > 0 && !r.unusual
	return r.more
}
