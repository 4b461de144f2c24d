package demo

import (
	"exchange/internal/client"
	"exchange/internal/config"
)

// auctioned is the instrument that goes through a short day every three minutes.
var auctioned = client.SampleShare("AUC")

// addShortDay lists it, with its calendar, limits and corridors. The sample traders' auctions stay
// within the dynamic corridor, and an order by hand can easily leave it.
func addShortDay(cfg *config.Config) {
	const calendar = "SHORT"
	cfg.Calendars = append(cfg.Calendars, config.Calendar{
		Name: calendar, Every: "3m", OpeningCall: "0s", Continuous: "40s", ClosingCall: "2m10s", Close: "2m50s",
	})
	in := config.NewInstrument(auctioned.Symbol, "0.01", 1)
	in.ReferencePrice = "100.00"
	in.InstrumentRules = config.InstrumentRules{
		Calendar: calendar, MaxQty: 10_000, MaxValue: 500_000, Collar: "10%",
		DynamicCorridor: "1%", StaticCorridor: "5%", WideCorridor: "20%",
		CallSeconds: 15, ExtensionSeconds: 5, RandomEndSeconds: 2,
	}
	cfg.Instruments = append(cfg.Instruments, in)
}
