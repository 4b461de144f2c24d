//go:build verbs && linux && cgo

package verbs

import (
	"fmt"
	"strings"
	"sync"

	"exchange/rdmaio"
)

// notices collects the texts that the transport passes to Config.Notice.
type notices struct {
	mu   sync.Mutex
	text strings.Builder
}

func (n *notices) add(id rdmaio.NodeID, what string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	fmt.Fprintf(&n.text, "%d %s\n", id, what)
}

func (n *notices) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text.String()
}

func (n *notices) count(part string) int { return strings.Count(n.String(), part) }

// ownProblemHas reports whether the error that Problem returns for this process's own id contains
// the text.
func (e *end) ownProblemHas(part string) bool {
	return strings.Contains(fmt.Sprint(e.Problem(e.Local())), part)
}
