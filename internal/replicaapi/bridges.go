package replicaapi

import (
	"regexp"
	"time"
)

// PublishedHeader is in a request to BridgePath. It has a stream's name, a blank, and the value of
// BridgeReport.Published. Unlike a query, a header cannot come from a foreign web page.
const PublishedHeader = "Exchange-Published"

// StreamName matches the names that a bridge's stream may have.
var StreamName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// BridgeReport is the latest news of one NATS stream, from any of its bridges. Its times are the
// market's, in ns since the Unix epoch.
type BridgeReport struct {
	Stream string `json:"stream"`
	// At is when a bridge last reported, or when an operator retired the stream.
	At      int64 `json:"at_ns"`
	Retired bool  `json:"retired,omitempty"`
	// Published is the time up to which the stream has all events.
	Published int64 `json:"published_ns"`
}

// BridgeStatus describes a NATS stream that is not retired.
type BridgeStatus struct {
	Stream string `json:"stream"`
	// Lag is how far the stream is behind the market. Silent is how long no bridge has reported.
	Lag    time.Duration `json:"lag_ns"`
	Silent time.Duration `json:"silent_ns"`
}
