package web

import (
	"net"
	"net/netip"
	"sync"
)

// share bounds how many of something one address may have at a time.
type share struct {
	mu   sync.Mutex
	open map[netip.Addr]int
}

// enter counts one more, unless the address has the most already; 0: any number.
func (s *share) enter(address net.Addr, most int) bool {
	at := addressOf(address)
	s.mu.Lock()
	defer s.mu.Unlock()
	if most > 0 && s.open[at] >= most {
		return false
	}
	if s.open == nil {
		s.open = map[netip.Addr]int{}
	}
	s.open[at]++
	return true
}

func (s *share) leave(address net.Addr) {
	at := addressOf(address)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[at]--; s.open[at] <= 0 {
		delete(s.open, at)
	}
}
