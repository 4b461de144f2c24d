package replicaapi

import (
	"strings"

	"exchange/internal/proxied"

	"github.com/valyala/fasthttp"
)

// The routes of the ports http and admin. Package admin has those of operators' actions, and
// package membership the route for a host that joins.
const (
	// StatusPath answers with a Status. ?full=1 adds the hash of the whole state.
	StatusPath = "/v1/status"
	// HashPath answers ?index=N with the StateHash after command N.
	HashPath = "/v1/hash"
	// FeedHashPath answers ?number=N with the FeedHash after message N.
	FeedHashPath = "/v1/feed/hash"
	// ReadIndexPath answers with the leader's ReadIndex.
	ReadIndexPath = "/v1/read-index"
	// BooksPath answers with the text of AppendBooks.
	BooksPath = "/v1/books"
	// LastHourPath answers with the replica's rates and latencies, for the operator's page.
	LastHourPath = "/v1/last-hour"
	// TokenHashPath answers with the SHA-256 of the replica's token, as a JSON string.
	TokenHashPath = "/v1/token-hash"
	// LogPath is where a bridge reads the log (records.Sender). The answer is made from files, so
	// the replica's loop takes no part in it.
	LogPath = "/v1/log"
	// BridgePath is where a bridge reports its progress, in PublishedHeader.
	BridgePath = "/v1/bridge"
)

// The routes at which a replica gets what it lacks from another replica. Package consensus/replica
// asks for the first four.
const (
	StatePath   = "/v1/state"
	StoresPath  = "/v1/state/stores"  // a piece of the reports and feed messages
	EntriesPath = "/v1/state/entries" // the entries after a state
	MembersPath = "/v1/state/members" // the list of members
	ArchivePath = "/v1/state/archive" // blocks of older reports and feed messages
	IDsPath     = "/v1/state/ids"     // a file of older client ids
	RecordsPath = "/v1/state/records" // a part of the day history
)

// WaitsHeader is in the answer to /v1/status of a replica that runs and is not part of a cluster
// yet. The answer says what it waits for.
const WaitsHeader = "Waits"

// FeedNumberHeader is the header of an answer to /v1/books that has the number of the feed's last
// message before them.
const FeedNumberHeader = "Feed-Number"

// URL returns the beginning of the URLs at an address, which is HOST:PORT or has https:// before
// that.
func URL(address string) string {
	if strings.Contains(address, "://") {
		return address
	}
	return "http://" + address
}

// CheckDirect returns an error if a proxy has passed the request on.
func CheckDirect(c *fasthttp.RequestCtx) error {
	return proxied.Check(func(yield func([]byte) bool) {
		for name := range c.Request.Header.All() {
			if !yield(name) {
				return
			}
		}
	})
}
