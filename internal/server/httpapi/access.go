package httpapi

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"

	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/gateway/admission"
	"exchange/internal/marketdata/web"
	"exchange/internal/names"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
	"exchange/rdmaio"
	"exchange/rdmaio/tcp"

	"github.com/valyala/fasthttp"
)

// The replica's own routes are /metrics and those below /v1/. They reveal the whole state and all
// participants' reports, and they can change the market. So only these clients may use them:
//
//  1. On the port admin: operators with a name and a password, and the other replicas.
//  2. On the port http: clients on this host or on another member's host, unless
//     access.http_administration is 'none'. All but monitoring also needs a token (tokens.go).
//  3. On both ports, for /metrics only: clients in access.metrics_networks.
//  4. On the ports http_public and http_tls: nobody.
//
// A request that comes through a proxy has the proxy's address and certificate, so only a password
// can authorize it. Except in case 3, a request without a password must have a known name in its
// Host header. Otherwise a web page could point its own DNS name at this host, and make a browser
// send requests here (DNS rebinding). roles.go says what each operator may do.

// access checks the address and the Host header of requests for /metrics and the routes below /v1/.
type access struct {
	cfg    *config.Config
	lookup names.LookupFunc
	names  *sync.Map // maps the host name of each member to its *names.Host
}

func newAccess(cfg *config.Config, lookup names.LookupFunc) access {
	return access{cfg: cfg, lookup: lookup, names: new(sync.Map)}
}

// hosts returns the hosts of the members in effect. It drops the cached addresses of all other
// hosts.
func (a *access) hosts() (all []*names.Host) {
	var addresses []string
	for _, m := range a.cfg.Current() {
		addresses = append(addresses, m.HTTP, m.Replication, m.Admin)
	}
	hosts := names.Hosts(addresses...)
	for _, host := range hosts {
		name, _ := a.names.LoadOrStore(host, names.NewHost(host, a.lookup))
		all = append(all, name.(*names.Host))
	}
	for host := range a.names.Range {
		if !slices.Contains(hosts, host.(string)) {
			a.names.Delete(host)
		}
	}
	return all
}

var (
	errHTTPClosed = errors.New("this port serves no administration (access.http_administration = 'none'); " +
		"use the port admin of [[members]]: with -c and a replica's configuration that has replication.tls_*, " +
		"or with --http https://HOST:PORT --operator NAME")
	errNoMember = errors.New("this port has the market only for other hosts; " +
		"use the port admin of [[members]], or ask on the replica's host")
	errNoScraper = errors.New("this host may not read /metrics; add its address to access.metrics_networks")
)

// atPlainPort returns an error if the client may not use the requested route, /metrics or one below
// /v1/, on the port named "http".
func (a *access) atPlainPort(c *fasthttp.RequestCtx) error {
	if err := replicaapi.CheckDirect(c); err != nil {
		return err
	}
	from, refusal := admission.AddressOf(c.RemoteAddr()), errNoMember
	switch {
	case a.scrapes(c):
		return nil
	case a.cfg.Access.Closed():
		refusal = errHTTPClosed
	case names.Local(from) || from == admission.AddressOf(c.LocalAddr()) || a.member(from):
		return a.host(c)
	}
	if string(c.Path()) == web.MetricsPath {
		return errNoScraper
	}
	return refusal
}

// scrapes reports whether a request is for /metrics and comes directly from
// access.metrics_networks. The Host header is not checked, because Prometheus may know this host by
// any name.
func (a *access) scrapes(c *fasthttp.RequestCtx) bool {
	return string(c.Path()) == web.MetricsPath && a.cfg.Access.MayScrape(admission.AddressOf(c.RemoteAddr())) &&
		replicaapi.CheckDirect(c) == nil
}

// host checks the request's Host header, to prevent DNS rebinding. It accepts an empty header, an
// IP address, localhost, this machine's host name, and the host names of the members.
func (a *access) host(c *fasthttp.RequestCtx) error {
	name := string(c.Host())
	if host, _, err := net.SplitHostPort(name); err == nil {
		name = host
	}
	name = strings.Trim(name, "[]")
	own, _ := os.Hostname()
	if _, err := netip.ParseAddr(name); err == nil || name == "" || strings.EqualFold(name, "localhost") ||
		strings.EqualFold(name, own) {
		return nil
	}
	for _, m := range slices.Concat(a.cfg.Current(), a.cfg.Members) {
		for _, address := range m.All() {
			if host, _, err := net.SplitHostPort(address); err == nil && strings.EqualFold(host, name) {
				return nil
			}
		}
	}
	return fmt.Errorf("%q is not a name of this host in [[members]]; use its address", name)
}

// member reports whether the host name of any member currently resolves to the given address.
func (a *access) member(from netip.Addr) bool {
	members := a.hosts()
	has := func(h *names.Host) bool { return slices.Contains(h.Addresses(), from) }
	// If the address belonged to a member before, first resolve only that member's name. Resolving
	// the name of another member that is down may take a long time.
	if i := slices.IndexFunc(members, has); i >= 0 {
		names.Refresh(members[i : i+1])
		if has(members[i]) {
			return true
		}
	}
	names.Refresh(members)
	return slices.ContainsFunc(members, has)
}

// adminHandler is the handler of the admin port.
func (h *Server) adminHandler(c *fasthttp.RequestCtx) {
	if h.answerHealth(c, true) {
		return
	}
	defer errorAsJSON(c)
	if h.access.scrapes(c) {
		web.Identify(c, admission.AddressOf(c.RemoteAddr()).String())
		h.own(c, web.MetricsPath)
		return
	}
	who, err := h.operator(c)
	if err == nil && c.UserValue(loginKey) == nil { // a request with a password needs no check against DNS rebinding
		err = h.access.host(c)
	}
	if err == nil {
		web.Identify(c, who)
		err = h.admitLogin(c)
	}
	if errors.Is(err, errUnconfirmed) {
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
		return
	} else if err != nil {
		refuseLogin(c, err)
		return
	}
	if !h.admitRole(c, roleFor(c.Path())) {
		return
	}
	if !web.IsInner(c.Path()) {
		if !h.answerOperatorPage(c, who) {
			h.market(c, true)
		}
		return
	}
	if c.IsPost() {
		// An operator cannot act under another name. A caller with a replica's certificate may give
		// any name, and the audit log shows that name instead of the certificate's.
		if name, _, found := basicLogin(c); found {
			c.QueryArgs().Set("operator", name)
		}
		h.r.Log.Info().Str("operator", who).Str("request", forLog(c)).Msg("an operator asks")
		if fromOperatorPage(c) {
			c.Request.Header.Del(fasthttp.HeaderOrigin)
			c.SetUserValue(pageKey, true)
		}
	}
	h.own(c, string(c.Path()))
}

func refuseLogin(c *fasthttp.RequestCtx, why error) {
	c.Error(why.Error(), fasthttp.StatusUnauthorized)
	c.Response.Header.Set(fasthttp.HeaderWWWAuthenticate, `Basic realm="exchange"`)
}

// basicLogin returns the name and the password from a request's Authorization header.
func basicLogin(c *fasthttp.RequestCtx) (name, password string, found bool) {
	scheme, text, _ := bytes.Cut(c.Request.Header.Peek(fasthttp.HeaderAuthorization), []byte(" "))
	pair, err := base64.StdEncoding.DecodeString(string(text))
	name, password, whole := strings.Cut(string(pair), ":")
	return name, password, strings.EqualFold(string(scheme), "Basic") && err == nil && whole
}

// operator authenticates a request on the admin port, and returns the caller's name. The caller is
// either a replica with its certificate, or an operator with a password. An operator's login is
// stored in the request under loginKey.
func (h *Server) operator(c *fasthttp.RequestCtx) (string, error) {
	if state := web.TLSState(c); state != nil && len(state.VerifiedChains) > 0 && replicaapi.CheckDirect(c) == nil {
		for _, m := range h.r.Config.Current() {
			if name := tcp.MemberName(rdmaio.NodeID(m.ID),
				h.r.Config.Cluster); state.PeerCertificates[0].VerifyHostname(name) == nil {
				return name, nil
			}
		}
	}
	name, password, found := basicLogin(c)
	if !found {
		return "", errors.New("a login is needed: name and password of an operator, or a replica's certificate")
	}
	from := admission.AddressOf(c.RemoteAddr())
	credentials, err := h.r.Operators.Login(name, password, from)
	if err != nil {
		if h.r.Operators.Credentials(name) == 0 {
			name = gateway.UnknownName // do not log the name: it may be a password in the wrong field
		}
		h.r.Log.Warn().Str("operator", name).Stringer("address", from).Err(err).Msg("login at the port admin refused")
		return "", err
	}
	c.SetUserValue(loginKey, leader.Login{Name: name, Credentials: credentials})
	return name, nil
}
