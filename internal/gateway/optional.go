package gateway

import (
	"exchange/fix"
	"exchange/internal/optional"
	"exchange/internal/rate"
	"exchange/ouch"
)

// The packages fix and ouch find these methods by type assertions, so only these lines
// make the compiler check them.
var (
	_ fix.Contest             = (*fixClient)(nil)
	_ fix.CurrencySource      = (*fixClient)(nil)
	_ fix.DetailsSource       = (*fixClient)(nil)
	_ fix.HistoryTable        = (*fixClient)(nil)
	_ fix.Listings            = (*fixClient)(nil)
	_ fix.TradeLogSource      = (*fixClient)(nil)
	_ fix.ZoneSource          = (*fixClient)(nil)
	_ optional.Days           = (*fixClient)(nil)
	_ optional.FIXLog         = (*fixClient)(nil)
	_ optional.Owners         = (*fixClient)(nil)
	_ optional.Reductions     = (*fixClient)(nil)
	_ optional.Refusals       = (*fixClient)(nil)
	_ optional.Standbys       = (*fixClient)(nil)
	_ optional.TradeHistories = (*fixClient)(nil)
	_ rate.History            = (*fixClient)(nil)

	_ fix.PhaseView    = marketView{}
	_ fix.RevisionView = marketView{}
	_ fix.TradeView    = marketView{}

	_ ouch.DecimalsSource = (*ouchClient)(nil)
	_ ouch.DetailsSource  = (*ouchClient)(nil)
	_ ouch.Lagging        = (*ouchClient)(nil)
	_ ouch.StreamNames    = (*ouchClient)(nil)
	_ optional.Histories  = (*ouchClient)(nil)
	_ optional.MarketTime = (*ouchClient)(nil)
	_ optional.Reductions = (*ouchClient)(nil)
	_ optional.Standbys   = (*ouchClient)(nil)
	_ rate.History        = (*ouchClient)(nil)
)
