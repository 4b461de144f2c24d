package tcp

import (
	"time"

	"exchange/internal/waitset"
)

// standInFor is how long a connection's goroutine waits for a request before it checks whether the
// owner loop is back. Until then, each request wakes both.
const standInFor = 5 * time.Millisecond

// ServeFrom is for package replica, whose loop sleeps in the set. The set's Wait then executes the
// peers' requests and reads their responses, on the owner loop. Call ServeFrom before the first
// Connect. It returns a function that sends the posted requests, which the loop must call before it
// sleeps.
func (p *Provider) ServeFrom(set *waitset.Set) (send func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.set = set
	return func() {
		for _, q := range p.pairs {
			q.send()
		}
	}
}

// wake wakes an owner loop that sleeps in a waitset.Set.
func (p *Provider) wake() {
	if p.set != nil {
		p.set.Wake()
	}
}
