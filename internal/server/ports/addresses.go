package ports

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"

	"exchange/internal/config"
)

// Elsewhere lists the other replicas' addresses of one kind: " (A, B)".
func Elsewhere(cfg *config.Config, address func(config.Member) string) string {
	var others []string
	for _, m := range cfg.Others() {
		others = append(others, address(m))
	}
	if len(others) == 0 {
		return ""
	}
	return " (" + strings.Join(others, ", ") + ")"
}

// MarketAddress returns where the public asks a member about the market.
func MarketAddress(m config.Member) string { return cmp.Or(m.HTTPPublic, m.HTTP) }

// Page is a kind of port that has the page.
type Page struct {
	scheme  string
	address func(config.Member) string
	// Roles: clients that may use /v1/ on the port http see the replica's role and progress.
	Roles bool
}

// The ports http, http_tls and http_public.
var (
	PlainPage  = Page{"http", func(m config.Member) string { return m.HTTP }, true}
	TLSPage    = Page{"https", func(m config.Member) string { return m.HTTPTLS }, true}
	PublicPage = Page{"http", func(m config.Member) string { return m.HTTPPublic }, false}
)

// Origin returns that of a member's page at such a port; empty: it has none.
func (p Page) Origin(m config.Member) string { return pageOrigin(p.scheme, p.address(m)) }

// pageOrigin returns the origin of the pages at an address, as browsers write it; empty without an
// address.
func pageOrigin(scheme, address string) string {
	if address == "" {
		return ""
	}
	usual := map[string]string{"http": ":80", "https": ":443"}[scheme]
	return scheme + "://" + strings.TrimSuffix(address, usual)
}

// PageOrigins lists web.origins, and the origins of the pages of all members.
func PageOrigins(c *config.Config) []string {
	all := slices.Clone(c.Web.Origins)
	for _, m := range c.Current() {
		for _, port := range []Page{PlainPage, TLSPage, PublicPage} {
			if origin := port.Origin(m); origin != "" {
				all = append(all, origin)
			}
			host, number, _ := net.SplitHostPort(port.address(m))
			if at, err := netip.ParseAddr(host); err == nil && at.IsLoopback() && port.scheme == "http" {
				all = append(all, "http://localhost:"+number)
			}
		}
	}
	return all
}
