package httpapi

import (
	"bufio"
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"exchange/internal/config"
	"exchange/internal/marketdata/web"
	"exchange/internal/records"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// logsAtOnce is how many clients may read the log of committed entries at the same time.
const logsAtOnce = 16

// log streams committed entries to a reader such as the bridge program. It reads them from the
// daily archive files (package records) and from the journal.
func (h *Server) log(c *fasthttp.RequestCtx) {
	r := h.r
	query, err := url.ParseQuery(c.QueryArgs().String())
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusBadRequest)
		return
	}
	request, err := records.ParseRequest(query)
	switch {
	case err != nil:
		c.Error(err.Error(), fasthttp.StatusBadRequest)
		return
	case r.Config.JournalDir() == "":
		c.Error("this replica has no journal; set durability to 'memory' or more", fasthttp.StatusNotImplemented)
		return
	case r.Status() == nil || r.loop.Lasting() == 0:
		c.Error("this replica has not caught up yet", fasthttp.StatusServiceUnavailable)
		return
	case !take(h.queries.logs):
		c.Error(fmt.Sprintf("this replica serves %d readers of its log, the maximum", logsAtOnce),
			fasthttp.StatusServiceUnavailable)
		return
	}
	status, version := r.FreshStatus(), r.MembersVersion()
	members, login := h.logMembers(c), loginOf(c)
	sender := records.Sender{
		Head: records.Head{Cluster: r.Config.Cluster, ClusterID: r.loop.ClusterID(), Replica: r.Config.ID, Members: members,
			Limits: r.Config.BookLimits(), Applied: status.AppliedIndex, Time: status.Time, Zone: status.Schedule.TimeZone},
		JournalDir: r.Config.JournalDir(), Journal: r.loop.ReadJournal,
		// If Leads returns true, the sender refers the reader to a follower, unless the reader has
		// asked for the leader. So return true only if a follower exists that the reader can use.
		Leads: func() bool {
			return len(members) > 1 && r.loop.Status().Role == "leader" && len(r.Status().Confirmed) > 0
		},
		Lasting: func() uint64 {
			// Returning 0 ends the answer. A reader learns the members only from the header of an
			// answer (records.Head), so it must send a new request after each change of members.
			if r.loop.Stopping() || r.MembersVersion() != version {
				return 0
			}
			// Read the index before the credentials. The login is then checked against a state that
			// is at least as new as the entries to be sent.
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
	c.Response.ImmediateHeaderFlush = true // send the headers now: opening the files may take seconds
	c.SetBodyStreamWriter(func(w *bufio.Writer) {
		defer leave(h.queries.logs)
		if err := sender.Send(request, w); err != nil {
			r.Log.Debug().Err(err).Msg("a reader of the log was not served to the end")
		}
	})
}

// noteBridge takes a bridge's report of how far its stream is complete.
func (h *Server) noteBridge(c *fasthttp.RequestCtx) {
	stream, text, _ := strings.Cut(string(c.Request.Header.Peek(replicaapi.PublishedHeader)), " ")
	published, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil || published <= 0 || !replicaapi.StreamName.MatchString(stream):
		c.Error("give a stream's name and a time in the header "+replicaapi.PublishedHeader, fasthttp.StatusBadRequest)
	case h.r.Status() == nil:
		c.Error("this replica has not caught up yet", fasthttp.StatusServiceUnavailable)
	default:
		h.r.Peers.Bridges.Report(stream, published)
	}
}

// logMembers returns the address of each member, for the same kind of port at which the request
// arrived.
func (h *Server) logMembers(c *fasthttp.RequestCtx) (addresses []string) {
	of := h.addressOf(c)
	for _, m := range h.r.Config.Current() {
		addresses = append(addresses, of(m))
	}
	return addresses
}

// addressOf returns a function that gives a member's address for the same kind of port at which the
// request arrived.
func (h *Server) addressOf(c *fasthttp.RequestCtx) func(config.Member) string {
	if web.TLSState(c) != nil {
		return h.r.Config.Inner
	} else if len(c.Request.Header.Peek(fasthttp.HeaderAuthorization)) > 0 && h.r.Config.Replication.TLSCertificate == "" {
		return func(m config.Member) string { return cmp.Or(m.Admin, m.HTTP) }
	}
	return func(m config.Member) string { return m.HTTP }
}
