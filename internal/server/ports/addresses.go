package ports

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"

	"exchange/internal/config"
)

// Elsewhere returns the addresses of the other members in the form " (A, B)", for use in a message.
// The given function chooses one address of each member. The result is "" if there are no other
// members.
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

// MarketAddress returns the address at which the public gets a member's market data: the member's
// port "http_public", or else its port "http".
func MarketAddress(m config.Member) string { return cmp.Or(m.HTTPPublic, m.HTTP) }

// Page describes a kind of port that serves the public web page.
type Page struct {
	scheme  string
	address func(config.Member) string
	// Roles is true if the port may reveal the replica's role and progress. The page shows them
	// only to clients that may use the routes below /v1/ on the port "http".
	Roles bool
}

// PlainPage, TLSPage and PublicPage describe the ports http, http_tls and http_public.
var (
	PlainPage  = Page{"http", func(m config.Member) string { return m.HTTP }, true}
	TLSPage    = Page{"https", func(m config.Member) string { return m.HTTPTLS }, true}
	PublicPage = Page{"http", func(m config.Member) string { return m.HTTPPublic }, false}
)

// Origin returns the origin of the web page at this port of a member, or "" if the member has no
// such port.
func (p Page) Origin(m config.Member) string { return pageOrigin(p.scheme, p.address(m)) }

// pageOrigin returns the origin of an address in the form that browsers use, which leaves out the
// default port. It returns "" for an empty address.
func pageOrigin(scheme, address string) string {
	if address == "" {
		return ""
	}
	usual := map[string]string{"http": ":80", "https": ":443"}[scheme]
	return scheme + "://" + strings.TrimSuffix(address, usual)
}

// PageOrigins returns the origins in the setting web.origins, and those of the web pages of all
// members.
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
