package server

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"strings"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/membership"
	"exchange/internal/records"
	"exchange/internal/server/leader"
	"exchange/rdmaio"

	"github.com/valyala/fasthttp"
)

// operate serves an operation of package admin.
func (h *httpServer) operate(c *fasthttp.RequestCtx, o *admin.Operation) {
	var result any
	request, err := requestOf(c, o)
	if err == nil && o == admin.FollowFile && !h.r.file.followed.Load() {
		err = leader.ErrNotLeader
	}
	if err == nil && !o.ReadOnly {
		_, password, _ := basicLogin(c)
		err = admin.CheckSecrets(request, h.r.entry.Directory().Keys(), password)
	}
	if err == nil {
		result, err = (&mandate{operated: operated{h.r}, login: loginOf(c)}).serve(o, request)
	}
	switch {
	case err == nil:
		answer(c, result)
	case errors.Is(err, leader.ErrRevoked):
		refuseLogin(c, leader.ErrRevoked)
	case errors.As(err, new(admin.BadRequest)):
		c.Error(err.Error(), fasthttp.StatusBadRequest)
	case errors.Is(err, admin.ErrStopping), errors.Is(err, admin.ErrUndecided), errors.Is(err, membership.ErrAgain):
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
	default:
		c.Error(err.Error(), fasthttp.StatusConflict)
	}
}

// bodyTimeout bounds the reading of a request's body.
const bodyTimeout = time.Minute

// bodyOf reads a request's body, or one byte more than admin.MaxBody of it.
func bodyOf(c *fasthttp.RequestCtx) ([]byte, error) {
	stream := c.RequestBodyStream()
	if stream == nil {
		return c.PostBody(), nil
	}
	_ = c.Conn().SetReadDeadline(time.Now().Add(bodyTimeout)) // if that fails, so does the read
	return io.ReadAll(io.LimitReader(stream, admin.MaxBody+1))
}

// requestOf reads an operation's parameters. The body is a file, if the operation takes one, or a
// form. It cannot name the operator if the query does: the port admin sets that name.
func requestOf(c *fasthttp.RequestCtx, o *admin.Operation) (request url.Values, err error) {
	body, err := bodyOf(c)
	switch {
	case err != nil:
	case len(body) > admin.MaxBody:
		err = fmt.Errorf("it has more than the limit of %d MB", admin.MaxBody>>20)
	case o.Takes(admin.FileKey):
		request = url.Values{admin.FileKey: {string(body)}}
	default:
		request, err = url.ParseQuery(string(body))
	}
	if err != nil {
		return nil, admin.BadRequest{Err: fmt.Errorf("the request's body: %w", err)}
	}
	if c.QueryArgs().Has("operator") {
		request.Del("operator")
	}
	for key, value := range c.QueryArgs().All() {
		request.Add(string(key), string(value))
	}
	return request, nil
}

// forLog returns a request's route and the names of its parameters. It has no text that the client
// has chosen, since that may be a secret in the wrong place.
func forLog(c *fasthttp.RequestCtx) string {
	o := admin.At(string(c.Path()))
	if o == nil {
		return "an unknown route"
	}
	var given []string
	for _, p := range o.Parameters {
		if c.QueryArgs().Has(p.Key) {
			given = append(given, p.Key)
		}
	}
	return strings.TrimSuffix(o.Path()+"?"+strings.Join(given, "&"), "?")
}

// operated is a replica as an admin.Replica.
type operated struct{ r *Replica }

func (o operated) Config() *config.Config { return o.r.cfg }
func (o operated) NewRequest() uint64     { return rand.Uint64()>>1 + 1 }
func (o operated) Outdated() string       { return o.r.peers.Outdated() }
func (o operated) FeedSession() string {
	return o.ServedAs(cmp.Or(o.r.market.FeedSession(), o.r.cfg.FeedSession))
}
func (o operated) ServedAs(session string) string {
	return records.ServedAs(session, o.r.history)
}

func (o operated) Read(f func(m *book.Market, leads bool)) error {
	if !o.r.read(func() { f(o.r.market, o.r.leader.Active()) }) {
		return admin.ErrStopping
	}
	return nil
}

func (o operated) Propose(f func(*book.Market) ([]book.Command, error)) (err error) {
	if !o.r.do(func() { err = o.r.leader.Propose(f) }) {
		return admin.ErrStopping
	}
	return err
}

// switchoverLook is how often it is looked whether the leader has handed over. An earlier answer
// would take a processor from the clients, which are on their way to the next leader.
const switchoverLook = 15 * time.Millisecond

// HandOver asks consensus to hand over and waits until this replica has stepped down, or goes on
// leading. Orders that come meanwhile wait in the inbox; those that are not proposed any more get
// no answer here, as with any change of leader: their owners come to the next leader and send them
// again.
func (o operated) HandOver(to int) (_ *admin.Handover, err error) {
	r, done := o.r, &admin.Handover{From: o.r.cfg.ID}
	var s consensus.Status
	running := r.do(func() {
		if err = r.loop.Node().HandOver(rdmaio.NodeID(to)); err == nil {
			done.At, s = monotonic(), r.loop.Node().Status()
		}
	})
	done.To = int(s.Successor)
	for running && s.Successor != 0 {
		time.Sleep(switchoverLook)
		running = r.do(func() { s = r.loop.Node().Status() })
	}
	switch {
	case !running:
		return nil, admin.ErrStopping
	case err == nil && s.Role == consensus.Leader:
		return nil, errors.New("the leader stays the same: the other replica did not get all entries in time; try again")
	}
	return done, err
}

func (o operated) Edit() (admin.Editor, error) { return o.r.leader.Edit(o.r.do, o.NewRequest) }
