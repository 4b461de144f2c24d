package httpapi

import (
	"net/url"
	"strings"
	"sync"
	"time"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/membership"
	"exchange/internal/page"
	"exchange/internal/replicaapi"
	"exchange/internal/server/metrics"

	"github.com/valyala/fasthttp"
)

// The operator's page is on the port admin, behind its login. A browser has logged in at one
// replica only, so that replica asks the others for it, and passes its actions to the leader.

const (
	// pageHeader marks a request of the operator's page. A page of another origin cannot send it:
	// the browser would first ask for permission, which no route gives.
	pageHeader = "Exchange-Page"
	// pageKey marks such a request among a request's values.
	pageKey = "page"
	// pageAskTimeout bounds the wait for another replica's figures.
	pageAskTimeout = time.Second
)

// pageOverview is what the page shows of the replicas.
type pageOverview struct {
	Cluster  string       `json:"cluster"`
	Operator string       `json:"operator"`
	Replica  int          `json:"replica"` // the one that serves the page
	Members  []pageMember `json:"members"`
}

// pageMember has a member's status, or why there is none.
type pageMember struct {
	membership.Member
	// Address is where this replica asks the member.
	Address string             `json:"address"`
	Status  *replicaapi.Status `json:"status,omitempty"`
	Error   string             `json:"error,omitempty"`
	// Refuses: the member has answered, and Error has its own words. It may be starting.
	Refuses bool `json:"refuses,omitempty"`
}

// pageOperation is a row of admin.Operations, from which the page makes a form.
type pageOperation struct {
	Short, Long string
	Parameters  []admin.Parameter
	// Forbidden: the role of the operator who asks does not allow the operation.
	Forbidden bool
}

// answerOperatorPage answers an operator who has logged in; false: the request is not the page's.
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
		answer(c, metrics.JoinSamples(time.Now(), askAll(h, func(m config.Member) (samples []metrics.Sample) {
			// The overview says who does not answer.
			_, _ = h.members.Get(h.r.Config.Inner(m), replicaapi.LastHourPath, pageAskTimeout, &samples)
			return samples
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

func (h *Server) overview(who string) pageOverview {
	return pageOverview{h.r.Config.Cluster, who, h.r.Config.ID, askAll(h, func(m config.Member) pageMember {
		return h.describe(m, pageAskTimeout)
	})}
}

// describe asks a member for its status.
func (h *Server) describe(m config.Member, timeout time.Duration) pageMember {
	p, s := pageMember{Member: m.Listed(), Address: h.r.Config.Inner(m)}, new(replicaapi.Status)
	switch code, err := h.members.Get(p.Address, replicaapi.StatusPath, timeout, s); {
	case err == nil:
		p.Status = s
	case code == 0:
		p.Error = whyNoAnswer(err, p.Address)
	case code == fasthttp.StatusOK, strings.HasPrefix(err.Error(), "<"): // no JSON, or another server's page
		p.Error = noReplicaAt(p.Address)
	default:
		p.Error, p.Refuses = err.Error(), true
	}
	return p
}

// askAll calls ask for all members at once, and returns the results in the members' order.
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

// fromOperatorPage reports whether the operator's page of this port has sent a request.
func fromOperatorPage(c *fasthttp.RequestCtx) bool {
	origin, err := url.Parse(string(c.Request.Header.Peek(fasthttp.HeaderOrigin)))
	return err == nil && origin.Host == string(c.Host()) && len(c.Request.Header.Peek(pageHeader)) > 0
}
