package peers

import (
	"slices"

	"exchange/internal/config"
)

func (s *Monitor) makesStatements() bool { return s.r.MakesStatements != nil && s.r.MakesStatements() }

func (s *Monitor) noteStatements(id int, has bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noStatements[id] = !has
}

// OthersHaveStatements reports whether this replica is still making its statements, while another
// member of its site has them. Clients should then use that member. Until the first comparison, all
// other members count as having them.
func (s *Monitor) OthersHaveStatements() bool {
	if !s.makesStatements() {
		return false
	}
	site := s.ownSite()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.cfg.Others(), func(m config.Member) bool { return m.Site == site && !s.noStatements[m.ID] })
}
