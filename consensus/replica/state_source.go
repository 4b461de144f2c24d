package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"net/url"
	"strconv"

	"exchange/consensus"
	"exchange/internal/planted"
)

// State transfer: a replica that returns without its memory, or is so far behind that the log was
// overwritten, gets the state of another replica and continues from the log. It prefers a follower
// to the leader. It sends these HTTP requests:
//
//	GET /v1/state/stores?has=H        a piece of the stores that only grow, if the application has any; repeated until there is no more
//	GET /v1/state?has=H               the state at one position of the log; from a leader only if nobody else can: then with &urgent=1
//	GET /v1/state?saved=INDEX         the newest snapshot on disk up to this entry
//	GET /v1/state/members             see http_requests.go
//	GET /v1/state/entries?after=INDEX the entries applied since; repeated until the log still holds what follows
//	GET /v1/state/entries?after=INDEX&records=1  the same as records of the journal (journal_repair.go)
//
// With &spare=leader a leader refuses, and a replica whose clients would have to wait: another one
// may have the same. With &epoch=MEMORY a member refuses unless it has joined that epoch: it may
// still have entries that the cluster has given up.
//
// A state or a piece is sent as a magic number, the position (only for a state), chunks of a u32
// length and bytes, a length of 0, and the CRC32C of all that; little endian. After a change of
// members, a state has membersMagic, and the list follows the position: a u32 length and bytes.
const (
	stateMagic   = "RPSTATE1"
	membersMagic = "RPSTATE2"
	pieceMagic   = "RPPIECE1"
	// knowsMembers in a request for entries says that the program knows changes of members.
	knowsMembers = "&members"
	maxChunk     = 1 << 20
	// copyRest is how many times as long as a leader copied its state it copies it for nobody else.
	copyRest = 20
)

var (
	// ErrRequest: the request of another replica is unknown or malformed.
	ErrRequest = errors.New("unknown request")
	// ErrGone: the requested entries are not kept any more.
	ErrGone = errors.New("the requested entries are not kept any more; take a newer state")

	errLeads   = errors.New("this replica leads; ask a follower first")
	errClients = errors.New("this replica's clients would have to wait; ask another one first")
	errNoState = errors.New("this replica has no state yet; ask another one")
	errCopying = errors.New("the state is being copied for another replica; try again")
	errVersion = errors.New("the state has another version; run the same program on all replicas")
	errDamaged = errors.New("the transfer was incomplete or damaged")
)

// Answer answers a request of another replica, given as the path and query of a URL. The caller
// writes the answer outside the loop. ErrRequest: the request is unknown; ErrGone: the entries are
// not kept any more; other errors say why there is no answer at present. A program with an HTTP
// server of its own passes such requests to Answer.
func (r *Replica) Answer(request string) (io.WriterTo, error) {
	u, err := url.ParseRequestURI(request)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRequest, err)
	}
	q := u.Query()
	if err := r.checkRequest(q); err != nil {
		return nil, err
	}
	if q.Get("spare") == "leader" && r.Status().Current {
		return nil, errLeads
	}
	if s := r.storage; s != nil && !s.opened.Load() && u.Path != membersPath && !q.Has("records") {
		return nil, s.errLoading()
	}
	if joins, err := strconv.ParseUint(q.Get("epoch"), 10, 64); err == nil && r.storage != nil && !r.storage.serves(joins) {
		return nil, errNoState
	}
	switch u.Path {
	case membersPath:
		return r.answerMembersRequest(q)
	case "/v1/state":
		if until, err := strconv.ParseUint(q.Get("saved"), 10, 64); err == nil && r.storage != nil {
			return r.storage.savedState(until, q.Get("after"))
		}
		return r.copyState(q.Get("has"), q.Has("urgent"), q.Has("spare"))
	case "/v1/state/stores":
		return r.copyPiece(q.Get("has"))
	case "/v1/state/entries":
		after, err := strconv.ParseUint(q.Get("after"), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%w: after: the index of an entry is needed", ErrRequest)
		}
		if q.Has("records") && r.storage != nil {
			if q.Has("one") {
				return r.storage.records(after, 1)
			}
			return r.storage.records(after, tailPiece)
		}
		answer, err := r.copyEntries(after, q.Get("chain"))
		if r.known.changed.Load() && !q.Has("members") && !r.embedded { // last: a change may have come meanwhile
			return nil, errors.New("the members of this cluster have changed, and this program does not know such entries; upgrade it")
		}
		return answer, err
	}
	return nil, fmt.Errorf("%w: %s", ErrRequest, u.Path)
}

// serves tells whether a replica that joins the epoch with this memory may take what is here.
func (s *storage) serves(memory uint64) bool {
	if !s.opened.Load() {
		return false
	}
	hasState := s.r.running.Load() && s.r.Status().State && !s.gap.Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.member.Serves(memory, hasState) || planted.Bug("entries of an earlier epoch are served")
}

// copyState copies the state at one position for another replica, and keeps the entries that
// follow. The caller writes the result outside the loop. A leader that has a follower with the
// state refuses, unless it is urgent, and copies for a small part of the time only.
func (r *Replica) copyState(has string, urgent, spare bool) (io.WriterTo, error) {
	var captured capture
	refusal, leads := ErrStopping, false
	r.Do(func() {
		refusal = errClients
		if spare && r.copyPauses() {
			return
		}
		leads = r.node.Leading() && !r.embedded
		if leads {
			refusal = errLeads
			if !urgent && len(r.node.Status().Confirmed) > 0 {
				return
			}
			refusal = errCopying
			if Now() < r.copyAgain.Load() {
				return
			}
		}
		captured, refusal = r.capture(has)
		if refusal != nil {
			return
		}
		r.tail.begin(r.applied.Index, r.now)
		if r.storage != nil {
			r.storage.lend(captured.at)
		}
	})
	if refusal != nil {
		return nil, refusal
	}
	at := captured.at
	if planted.Bug("snapshot without its index") {
		at = consensus.Position{}
	}
	c := carriedState(at, captured.members, captured.state)
	began := Now()
	err := r.copyCaptured(captured, false)
	if now := Now(); leads {
		r.copyAgain.Store(now + copyRest*(now-began))
	}
	return &c, err
}

// copyPiece gives a piece of the application's Stores.
func (r *Replica) copyPiece(has string) (io.WriterTo, error) {
	app, ok := r.app.(PieceOf)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	c := &carried{magic: pieceMagic}
	refusal := ErrStopping
	r.Do(func() {
		refusal = errNoState
		if r.haveState {
			c.body, refusal = app.Piece(has)
		}
	})
	return c, refusal
}

// carried is a state or a piece on its way to another replica.
type carried struct {
	magic string
	head  []byte
	body  io.WriterTo
}

func carriedState(at consensus.Position, members string, state io.WriterTo) carried {
	c := carried{magic: stateMagic, head: at.AppendTo(nil), body: state}
	if members != "" {
		c.magic, c.head = membersMagic, append(binary.LittleEndian.AppendUint32(c.head, uint32(len(members))), members...)
	}
	return c
}

func (c *carried) WriteTo(w io.Writer) (int64, error) {
	out := &chunkWriter{w: w, sum: crc32.New(castagnoli)}
	if err := out.plain(append([]byte(c.magic), c.head...)); err != nil {
		return out.n, err
	}
	if _, err := c.body.WriteTo(out); err != nil {
		return out.n, err
	}
	return out.n, out.end()
}

// chunkWriter writes a stream whose length is not known in advance.
type chunkWriter struct {
	w    io.Writer
	sum  hash.Hash32
	n    int64
	word [4]byte
}

func (c *chunkWriter) plain(b []byte) error {
	c.sum.Write(b)
	n, err := c.w.Write(b)
	c.n += int64(n)
	return err
}

func (c *chunkWriter) Write(b []byte) (n int, err error) {
	for len(b) > 0 {
		piece := b[:min(len(b), maxChunk)]
		binary.LittleEndian.PutUint32(c.word[:], uint32(len(piece)))
		if err = c.plain(c.word[:]); err == nil {
			err = c.plain(piece)
		}
		if err != nil {
			return n, err
		}
		n, b = n+len(piece), b[len(piece):]
	}
	return n, nil
}

func (c *chunkWriter) end() error {
	if err := c.plain(make([]byte, 4)); err != nil {
		return err
	}
	return c.plain(binary.LittleEndian.AppendUint32(nil, c.sum.Sum32()))
}

// chunkReader reads what a chunkWriter wrote. It returns io.EOF at the end of the stream only if
// the checksum is right.
type chunkReader struct {
	r       io.Reader
	sum     hash.Hash32
	n       int64
	left    int
	over    error
	members string // of a state
}

// openChunks reads the magic, and the position if there is one.
func openChunks(r io.Reader, magic string) (c *chunkReader, at consensus.Position, err error) {
	c = &chunkReader{r: r, sum: crc32.New(castagnoli)}
	head := make([]byte, len(magic))
	if err = c.plain(head); err != nil {
		return nil, at, err
	}
	listed := magic == stateMagic && string(head) == membersMagic
	if string(head) != magic && !listed {
		return nil, at, errVersion
	}
	if magic == stateMagic {
		head = at.AppendTo(nil)
		if err = c.plain(head); err != nil {
			return nil, at, err
		}
		at, _, _ = consensus.DecodePosition(head)
	}
	if listed {
		err = c.readMembers()
	}
	return c, at, err
}

func (c *chunkReader) readMembers() error {
	var size [4]byte
	if c.plain(size[:]) != nil || binary.LittleEndian.Uint32(size[:]) > maxList {
		return errDamaged
	}
	text := make([]byte, binary.LittleEndian.Uint32(size[:]))
	err := c.plain(text)
	c.members = string(text)
	return err
}

func (c *chunkReader) plain(b []byte) error {
	n, err := io.ReadFull(c.r, b)
	c.n += int64(n)
	c.sum.Write(b[:n])
	if err != nil {
		return errDamaged
	}
	return nil
}

func (c *chunkReader) Read(b []byte) (int, error) {
	if c.left == 0 && c.over == nil {
		c.next()
	}
	if c.over != nil || len(b) == 0 {
		return 0, c.over
	}
	n, err := c.r.Read(b[:min(len(b), c.left)])
	c.sum.Write(b[:n])
	c.n, c.left = c.n+int64(n), c.left-n
	if err != nil && (err != io.EOF || c.left > 0) {
		c.over = errDamaged
	}
	return n, nil
}

// next begins the next chunk, or ends the stream.
func (c *chunkReader) next() {
	var word [4]byte
	c.over = c.plain(word[:])
	if c.over != nil {
		return
	}
	c.left = int(binary.LittleEndian.Uint32(word[:]))
	if c.left > maxChunk {
		c.over = errDamaged
	}
	if c.left > 0 || c.over != nil {
		return
	}
	want := c.sum.Sum32()
	c.over = c.plain(word[:])
	if c.over == nil {
		c.over = io.EOF
		if binary.LittleEndian.Uint32(word[:]) != want {
			c.over = errDamaged
		}
	}
}
