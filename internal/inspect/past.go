package inspect

import (
	"context"

	"exchange/internal/config"
	"exchange/internal/records"
)

// ReadPast returns the market at a moment, from a journal and the day history beside it. With a
// history, which gets the events of each command, it begins with the oldest day. cfg has the
// replica's limits; nil: they are not known.
func ReadPast(dir string, cfg *config.Config, to records.Moment, history *History) (*records.Past, error) {
	var o records.Options
	if cfg != nil {
		o.Limits = new(cfg.BookLimits())
	}
	var each func(*records.Step)
	if history != nil {
		each = func(s *records.Step) { history.Observe(s.Market, s.Entry, s.Events) }
	}
	return records.MarketAt(context.Background(), dir, o, to, each)
}
