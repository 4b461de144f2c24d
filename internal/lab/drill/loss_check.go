package drill

import (
	"context"
	"fmt"

	"exchange/internal/client"
)

// inquire finds out whether a drill that did not come to its end did so because the exchange has
// lost something. Clients whose reports are gone cannot go on: their numbers are ahead of the
// exchange's. Everything else can be judged only when all has come to an end, so without such a
// violation the error is all there is. The clients have to be ended.
func (s *scene) inquire(ctx context.Context, why error) (*Report, error) {
	if ctx.Err() != nil {
		return nil, why
	}
	s.work.Wait()
	r := &s.report
	survey, numbers := s.cluster.Client().Look(s.cluster.HTTP(), false), []string{}
	for _, l := range s.loads {
		accepted, rejected := l.counts()
		r.Acknowledged, r.Rejected = r.Acknowledged+accepted, r.Rejected+rejected
		r.NumberFaults += l.misnumbers.count
		for _, text := range l.misnumbers.faults {
			numbers = append(numbers, l.name+": "+text)
		}
		if survey.Leader == 0 {
			continue
		}
		orders, err := l.lost(s.cluster.Describe(), survey.Leader)
		if err != nil {
			return nil, fmt.Errorf("%w; then %w", why, err)
		}
		r.Lost += len(orders)
		for _, o := range orders[:min(len(orders), ordersNamed)] {
			r.Faults = append(r.Faults, fmt.Sprintf("order %s was acknowledged, and the exchange does not know it", client.Text(o.id)))
		}
	}
	r.Faults = append(append(r.Faults, why.Error()), numbers...)
	if r.Safe() {
		return nil, why
	}
	return s.result(), nil
}

// ordersNamed is how many lost orders of a client are named.
const ordersNamed = 5
