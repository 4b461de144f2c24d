package server

import (
	"time"

	"exchange/book"
	"exchange/internal/replicaapi"

	"github.com/rs/zerolog"
)

// A replica warns of a limit again only after its use has fallen below calmBelow percent.
const calmBelow = 70

// limitWatch follows how near the market is to the limits at which it refuses requests.
type limitWatch struct {
	uses   []replicaapi.LimitUse // replaced as a whole, because the published status refers to it
	nextAt int64                 // monotonic ns
	warned map[string]bool
}

// update reads the market once a second, and logs each limit that is nearly reached.
func (w *limitWatch) update(m *book.Market, now int64, log *zerolog.Logger) {
	if now < w.nextAt {
		return
	}
	if w.warned == nil {
		w.warned = map[string]bool{}
	}
	w.uses, w.nextAt = nil, now+int64(time.Second)
	for _, u := range m.LimitUses() {
		w.uses = append(w.uses, replicaapi.LimitUse(u))
		switch {
		case 100*u.Used < calmBelow*u.Most:
			delete(w.warned, u.Name)
		case replicaapi.LimitUse(u).IsNear() && !w.warned[u.Name]:
			w.warned[u.Name] = true
			log.Warn().Str("limit", u.Name).Int("used", u.Used).Int("most", u.Most).Str("participant", u.Participant).
				Msg("a limit is nearly reached, and requests will then be refused: see docs/reference/limits.md")
		}
	}
}
