package httpapi

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"time"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/health"
	"exchange/internal/membership"
	"exchange/internal/page"
	"exchange/internal/replicaapi"
	"exchange/internal/server/metrics"

	"github.com/valyala/fasthttp"
)

// The operator's page is served on the port "admin", and needs a login. A browser logs in at only
// one replica. So that replica fetches the other replicas' data for the page, and passes the page's
// actions to the leader.

const (
	// pageHeader marks a request from the operator's page. A page from another origin cannot send
	// this header, because the browser would first send a CORS preflight request, and no route
	// allows that.
	pageHeader = "Exchange-Page"
	// pageKey is the key of the user value that marks a request from the operator's page.
	pageKey = "page"
	// pageAskTimeout is how long this replica waits for a member's status or last hour of metrics,
	// when it collects them for the operator's page.
	pageAskTimeout = time.Second
)

// pageOverview is what the operator's page shows of the cluster and its members.
type pageOverview struct {
	Cluster  string       `json:"cluster"`
	Operator string       `json:"operator"`
	Replica  int          `json:"replica"` // the replica that serves the page
	Members  []pageMember `json:"members"`
	Leader   int          `json:"leader"` // 0: nobody leads
	Verdict  health.Line  `json:"verdict"`
	// Report has the lines of `exchange status`.
	Report []health.Line      `json:"report"`
	Events []replicaapi.Event `json:"events"`
}

// pageMember has a member's status, or the reason why the status is not available.
type pageMember struct {
	membership.Member
	// Address is the address at which this replica asks the member for its status.
	Address string             `json:"address"`
	Status  *replicaapi.Status `json:"status,omitempty"`
	Error   string             `json:"error,omitempty"`
	// Refuses is true if the member has answered with an error, for example because it is starting.
	// Error then has the member's own message.
	Refuses bool `json:"refuses,omitempty"`
	// down is true if no process listens at the address.
	down bool
}

// pageOperation describes one of admin.Operations. The page builds a form from it.
type pageOperation struct {
	Short, Long string
	Parameters  []admin.Parameter
	// Forbidden is true if the role of the logged-in operator does not allow the operation.
	Forbidden bool
}

// answerOperatorPage serves the operator's page and its data. The last argument is the name of the
// logged-in operator. It returns false if the request is for another route.
func (h *Server) answerOperatorPage(c *fasthttp.RequestCtx, who string) bool {
	if page.AnswerOperator(c) {
		return true
	}
	if !c.IsGet() {
		return false
	}
	switch string(c.Path()) {
	case page.OperatorPath + "overview":
		answer(c, h.overview(who))
	case page.OperatorPath + "last-hour":
		answer(c, metrics.JoinSamples(time.Now(), askAll(h, func(m config.Member) []metrics.Sample {
			return h.SamplesOf(m.ID, 0)
		})...))
	case page.OperatorPath + "operations":
		all := map[string]pageOperation{}
		for _, o := range admin.Operations {
			all[o.Path()] = pageOperation{o.Short, o.Long, o.Parameters, !h.allows(c, o.Role())}
		}
		answer(c, all)
	default:
		return false
	}
	c.Response.Header.Set("Cache-Control", "no-store")
	return true
}

// SamplesOf is a metrics.SamplesOf. It ignores errors, because the overview already shows which
// members do not answer.
func (h *Server) SamplesOf(id int, after int64) (samples []metrics.Sample) {
	if m, listed := h.r.Config.Member(id); listed {
		_, _ = h.members.Get(h.r.Config.Inner(m), fmt.Sprint(replicaapi.LastHourPath, "?after=", after), pageAskTimeout, &samples)
	}
	return samples
}

func (h *Server) overview(who string) pageOverview {
	members := askAll(h, func(m config.Member) pageMember {
		return h.describe(m, pageAskTimeout)
	})
	var answers []health.ReplicaStatus
	for _, m := range members {
		answers = append(answers, health.ReplicaStatus{ID: m.ID, Status: m.Status, Error: m.Error,
			Down: m.down, Unknown: m.Status == nil && !m.down, NonVoter: !m.Voter})
	}
	s := health.NewSurvey(answers)
	return pageOverview{Cluster: h.r.Config.Cluster, Operator: who, Replica: h.r.Config.ID, Members: members,
		Leader: s.Leader, Verdict: s.Verdict(), Report: health.Report(s, false), Events: s.Events()}
}

// describe asks a member for its status, and turns a failure into a message for the operator.
func (h *Server) describe(m config.Member, timeout time.Duration) pageMember {
	p, s := pageMember{Member: m.Listed(), Address: h.r.Config.Inner(m)}, new(replicaapi.Status)
	switch code, err := h.members.Get(p.Address, replicaapi.StatusPath, timeout, s); {
	case err == nil:
		p.Status = s
	case code == 0:
		p.Error = whyNoAnswer(err, p.Address)
		p.down = errors.Is(err, syscall.ECONNREFUSED)
	case code == fasthttp.StatusOK, strings.HasPrefix(err.Error(), "<"): // not JSON, or another server's HTML page
		p.Error = noReplicaAt(p.Address)
	default:
		p.Error, p.Refuses = err.Error(), true
	}
	return p
}

// askAll calls ask for all members concurrently, and returns the results in the members' order.
func askAll[T any](h *Server, ask func(config.Member) T) []T {
	members := h.r.Config.Current()
	results := make([]T, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { results[i] = ask(m) })
	}
	asking.Wait()
	return results
}

// fromOperatorPage reports whether a request comes from the operator's page that this port has
// served.
func fromOperatorPage(c *fasthttp.RequestCtx) bool {
	origin, err := url.Parse(string(c.Request.Header.Peek(fasthttp.HeaderOrigin)))
	return err == nil && origin.Host == string(c.Host()) && len(c.Request.Header.Peek(pageHeader)) > 0
}
