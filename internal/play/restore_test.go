package play

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/play/playtest"
)

var (
	halt   = book.Command{Kind: book.TradingAction, Instrument: 1, Code: book.StateHalted}
	resume = book.Command{Kind: book.TradingAction, Instrument: 1, Code: book.StateTrading}
	newDay = book.Command{Kind: book.NewDay, ClientID: clientID("DAY2")}
)

// schedule applies commands before the player's orders and replacements with the given counts.
func (m *market) schedule(commands map[int]book.Command) {
	count := 0
	m.before = func(next *book.Command) {
		if next.Kind != book.Enter && next.Kind != book.Replace {
			return
		}
		count++
		if c, isDue := commands[count]; isDue {
			m.apply(c)
			m.finish()
		}
	}
}

func TestAHaltOrANewDayIsMadeGood(t *testing.T) {
	original := playtest.Generate(1, 400)
	for name, commands := range map[string]map[int]book.Command{
		"a halt":              {90: halt, 140: resume},
		"a halt at the start": {1: halt, 140: resume},
		"a new day":           {140: newDay},
	} {
		for _, format := range playtest.Formats {
			t.Run(name+", "+format, func(t *testing.T) {
				files, m := original.Write(format, 0), newMarket(t)
				m.schedule(commands)
				result, _ := m.play("FLOW", files.Contents...)
				_, resting := m.state()
				if err := files.CheckBook(resting); err != nil || result.Resting != len(resting) {
					t.Errorf("%v; %+v", err, result)
				}
			})
		}
	}
}

func TestANewDayDoesNotBringBackWhatOthersTook(t *testing.T) {
	m := newMarket(t)
	m.enter(book.Buy, 7, 10, book.Day)
	m.opened = func() { m.apply(newDay) }
	m.play("FLOW", lines(mboHeader, "1,A,A,0.1,9,1 1,A,A,0.1,5,2 2,A,A,0.1,6,3"))
	if _, resting := m.state(); describe(resting) != "ask 2@10, ask 5@10, ask 6@10" {
		t.Error(describe(resting))
	}
}

func TestAFileThatEndsInAHaltGetsAWarning(t *testing.T) {
	m := newMarket(t)
	m.schedule(map[int]book.Command{2: halt})
	result, _ := m.play("FLOW", lines(mboHeader, "1,A,A,0.1,9,1 2,A,A,0.1,5,2 2,A,A,0.1,6,3 3,C,A,0.1,6,3"))
	if result.Rejected != 2 || !strings.Contains(fmt.Sprint(result.Warnings), "lacks 1 of the file's open orders") {
		t.Errorf("%+v", result)
	}
}

func TestASecondFilePlaysLikeTheFirst(t *testing.T) {
	var first strings.Builder
	for n := range 3000 {
		fmt.Fprintf(&first, "1,add,%d,B,10,%d ", n, 60+n%50)
	}
	files := playtest.Generate(1, 300).Write("LOBSTER", 1)
	m := newMarket(t)
	m.play("FLOW", lines(ownHeader, first.String()))
	m.play("FLOW", files.Contents...)
	trades, resting := m.state()
	if err := files.CheckBook(resting); err != nil || !slices.Equal(trades, files.Trades) {
		t.Errorf("%d of %d trades; %v", len(trades), len(files.Trades), err)
	}
}

func TestAnOrderFollowsTheFileAfterATradeCancel(t *testing.T) {
	m := newMarket(t)
	m.enter(book.Buy, 7, 10, book.Day)
	m.opened = func() {
		commands, err := m.book.AppendRecord(nil, book.TradeCancel{Match: 1}, 0)
		if err != nil {
			t.Fatal(err)
		}
		m.apply(commands[0])
		if reports := m.reports[flowSession]; reports[len(reports)-1].Kind != book.TradeCancelled {
			t.Fatal("the trade was not cancelled")
		}
	}
	m.play("FLOW", lines(mboHeader, "1,A,A,0.1,20,1 2,C,A,0.1,3,1"))
	if _, resting := m.state(); describe(resting) != "ask 10@10" {
		t.Error(describe(resting))
	}
}
