package httpapi

import (
	"bufio"
	"cmp"
	"fmt"
	"net/url"
	"time"

	"exchange/internal/config"
	"exchange/internal/records"
	"exchange/marketdata/web"

	"github.com/valyala/fasthttp"
)

// logsAtOnce is how many readers of the log a replica serves at a time.
const logsAtOnce = 16

func (h *Server) log(c *fasthttp.RequestCtx) {
	r := h.r
	query, err := url.ParseQuery(c.QueryArgs().String())
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusBadRequest)
		return
	}
	request, err := records.ParseRequest(query)
	status := r.Status()
	switch {
	case err != nil:
		c.Error(err.Error(), fasthttp.StatusBadRequest)
		return
	case r.Config.JournalDir() == "":
		c.Error("this replica has no journal; set durability to 'memory' or more", fasthttp.StatusNotImplemented)
		return
	case status == nil || r.loop.Lasting() == 0:
		c.Error("this replica has not caught up yet", fasthttp.StatusServiceUnavailable)
		return
	case !take(h.queries.logs):
		c.Error(fmt.Sprintf("this replica serves %d readers of its log, the maximum", logsAtOnce), fasthttp.StatusServiceUnavailable)
		return
	}
	version := r.MembersVersion()
	members, login := h.logMembers(c), loginOf(c)
	sender := records.Sender{
		Head: records.Head{Cluster: r.Config.Cluster, ClusterID: r.loop.ClusterID(), Replica: r.Config.ID, Members: members, Limits: r.Config.BookLimits(),
			Applied: status.AppliedIndex, Time: status.Time, Zone: status.Schedule.TimeZone},
		JournalDir: r.Config.JournalDir(), Journal: r.loop.ReadJournal,
		// A leader is spared only while another member follows it, and so can be read instead.
		Leads: func() bool {
			return len(members) > 1 && r.loop.Status().Role == "leader" && len(r.Status().Confirmed) > 0
		},
		Lasting: func() uint64 {
			// A reader learns the members from the head, so it has to ask again after each change.
			if r.loop.Stopping() || r.MembersVersion() != version {
				return 0
			}
			// The index comes first: the login is then checked against a state that is not older.
			if lasting := r.loop.Lasting(); login.Name == "" || r.Operators.Credentials(login.Name) == login.Credentials {
				return lasting
			}
			return 0
		},
	}
	if status.ContinuedAt != 0 {
		sender.History = time.Unix(0, status.ContinuedAt)
	}
	sender.Histories = r.Histories()
	c.SetContentType("application/octet-stream")
	c.Response.ImmediateHeaderFlush = true // opening the records may take seconds
	c.SetBodyStreamWriter(func(w *bufio.Writer) {
		defer leave(h.queries.logs)
		if err := sender.Send(request, w); err != nil {
			r.Log.Debug().Err(err).Msg("a reader of the log was not served to the end")
		}
	})
}

// logMembers lists the members' addresses of the kind at which a request came in.
func (h *Server) logMembers(c *fasthttp.RequestCtx) (addresses []string) {
	of := h.addressOf(c)
	for _, m := range h.r.Config.Current() {
		addresses = append(addresses, of(m))
	}
	return addresses
}

// addressOf returns the function that gives a member's address of that kind.
func (h *Server) addressOf(c *fasthttp.RequestCtx) func(config.Member) string {
	if web.TLSState(c) != nil {
		return h.r.Config.Inner
	} else if len(c.Request.Header.Peek(fasthttp.HeaderAuthorization)) > 0 && h.r.Config.Replication.TLSCertificate == "" {
		return func(m config.Member) string { return cmp.Or(m.Admin, m.HTTP) }
	}
	return func(m config.Member) string { return m.HTTP }
}
