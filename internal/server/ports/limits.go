package ports

import (
	"encoding/json"
	"fmt"
	"strings"

	"exchange/internal/config"
	"exchange/internal/gateway/admission"
	"exchange/ouch/soupbin"
)

// ConnectionLimits has the limiter of connections for each kind of port.
type ConnectionLimits struct{ ITCH, Glimpse, HTTP, HTTPPublic *admission.Door }

func newConnectionLimits(f *config.Feed) ConnectionLimits {
	newPerSecond := admission.Limits{PerSecond: f.NewPerAddress, PerSecondSetting: "feed.new_connections_per_second"}
	itch, glimpse := newPerSecond, newPerSecond
	itch.All, itch.AllSetting = f.MaxConnection, "feed.max_connections"
	itch.Connections, itch.ConnectionsSetting = f.MaxPerAddress, "feed.max_connections_per_address"
	glimpse.All, glimpse.AllSetting = f.MaxSnapshots, "feed.max_snapshots"
	glimpse.Connections, glimpse.ConnectionsSetting = f.MaxSnapshotsPerAddress, "feed.max_snapshots_per_address"
	// The two HTTP limiters have no limits of their own, because internal/marketdata/web limits
	// those connections. Only ConnectionLimits.HTTP, which includes the admin port, may use the
	// file descriptors that are reserved for operators.
	return ConnectionLimits{admission.New(itch), admission.New(glimpse), admission.New(admission.Limits{Operators: true}),
		admission.New(admission.Limits{})}
}

// soupRefusal returns the SoupBinTCP message that tells a client why its connection is refused.
func soupRefusal(why error) []byte {
	return soupbin.AppendRefusal(nil, soupbin.SessionNotAvailable, why.Error())
}

// httpRefusal returns the HTTP response that tells a client why its connection is refused. It does
// not depend on the request.
func httpRefusal(why error) []byte {
	body, _ := json.Marshal(map[string]string{"message": why.Error()})
	return fmt.Appendf(nil, "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\n"+
		"Content-Length: %d\r\nRetry-After: 1\r\nConnection: close\r\n\r\n%s", len(body), body)
}

// of returns the limiter for the port with the given setting name, and the function that builds the
// answer to a refused client.
func (c *ConnectionLimits) of(setting string) (_ *admission.Door, refusal func(why error) []byte) {
	switch strings.TrimSuffix(setting, "_tls") {
	case "itch":
		return c.ITCH, soupRefusal
	case "glimpse":
		return c.Glimpse, soupRefusal
	case "http_public":
		return c.HTTPPublic, httpRefusal
	}
	return c.HTTP, httpRefusal
}
