package fix

import (
	"fmt"
	"strings"
	"time"

	"exchange/book"

	"github.com/cockroachdb/datadriven"
)

// TradingDays implements MarketView for the test market, of the type hall.
func (h *hall) TradingDays(instruments ...uint16) (days []TradingDay) {
	for _, n := range instruments {
		days = append(days, TradingDayOf(h.market, n))
	}
	return days
}

// playPhases runs the commands "bands" and "step" of TestExchangeStories.
func (tr *trading) playPhases(d *datadriven.TestData) {
	m := tr.hall.market
	apply := func(commands []book.Command, err error) {
		if err != nil {
			d.Fatalf(tr.t, "%v", err)
		}
		for i := range commands {
			tr.hall.apply(&commands[i], tr.now)
		}
	}
	if d.Cmd == "bands" {
		rules := book.InstrumentRules{Name: "ABC"}
		fmt.Sscan(d.CmdArgs[0].Key+" "+d.CmdArgs[1].Key, &rules.Collar, &rules.DynamicCorridor)
		apply(m.AppendRecord(nil, rules, 0))
		return
	}
	tr.now += int64(time.Second)
	phases := map[string]book.TradingPhase{"opening": book.PhaseOpeningCall, "continuous": book.PhaseContinuous,
		"closing": book.PhaseClosingCall, "closed": book.PhaseClosed}
	for line := range strings.Lines(d.Input) {
		words := append(strings.Fields(line), "ABC")
		instrument, _ := m.InstrumentBySymbol(words[1])
		var cancel book.TradeCancel
		if phase, known := phases[words[0]]; known {
			apply([]book.Command{{Kind: book.SetPhase, Instrument: instrument, Code: byte(phase)}}, nil)
		} else if words[0] == "indicate" {
			apply(m.AppendPhaseCommands(nil, tr.now, time.UTC, 0), nil)
		} else if n, _ := fmt.Sscanf(line, "bust %d %d", &cancel.Match, &cancel.Price); n > 0 {
			apply(m.AppendRecord(nil, cancel, 0))
		} else {
			d.Fatalf(tr.t, "unknown step %q", line)
		}
	}
	for _, c := range tr.clients {
		c.acceptor.Tick(tr.now)
	}
	tr.settle()
}
