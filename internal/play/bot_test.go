package play

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"exchange/book"
	"exchange/internal/play/playtest"
)

func TestARandomBotTakesNoMoreThanTheFileHasPut(t *testing.T) {
	checkRandomBot(t, 1)
}

// checkRandomBot plays the market of a seed in each format beside a bot. The bot acts between the
// player's commands, so the player always has requests in flight that do not know of its trades.
func checkRandomBot(t *testing.T, seed uint64) {
	original := playtest.Generate(seed, 800)
	for _, format := range playtest.Formats {
		for _, levels := range []int{0, 3} {
			t.Run(fmt.Sprintf("seed %d, %s, %d levels", seed, format, levels), func(t *testing.T) {
				files, m := original.Write(format, levels), newMarket(t)
				m.enter(book.Buy, 1, files.Trades[0].Price, book.Day) // gets the file's first fill
				bot := randomBot{market: m, random: rand.New(rand.NewPCG(seed, 95))}
				m.opened = func() { m.before = bot.act }
				m.play("FLOW", files.Contents...)
				m.mu.Lock()
				defer m.mu.Unlock()
				for level, taken := range m.taken {
					if taken > files.Put[level] {
						t.Errorf("the bot took %d from %+v, where the file has put %d", taken, level, files.Put[level])
					}
				}
				if len(m.taken) < 10 {
					t.Errorf("the bot took from only %d levels", len(m.taken))
				}
			})
		}
	}
}

// randomBot takes liquidity, leaves small and huge orders in the book, and halts the instrument.
type randomBot struct {
	*market
	random *rand.Rand
	// quiet counts the commands that are left of an execution with its own resting order. Those
	// three come in one packet.
	quiet int
	open  []book.ClientID
}

func (b *randomBot) act(next *book.Command) {
	b.quiet--
	if next.Conditions&book.PostOnly != 0 {
		b.quiet = 3
	}
	if b.quiet > 0 {
		return
	}
	r := b.random
	side, price := book.Side(r.IntN(2)), 4965+r.Int64N(45)
	switch dice := r.IntN(200); {
	case dice < 12:
		b.enter(side, 1+r.Int64N(600), price, book.ImmediateOrCancel)
	case dice < 16:
		b.open = append(b.open, b.enter(side, 1+r.Int64N(300), price, book.Day))
	case dice < 19:
		b.open = append(b.open, b.enter(side, 100_000, price, book.Day))
	case dice < 26 && len(b.open) > 0:
		b.request(book.Command{Kind: book.Cancel, OrigID: b.open[0], ClientID: clientID(fmt.Sprint("c", b.inSeq))})
		b.open = b.open[1:]
	case dice == 26:
		b.apply(halt)
	case dice > 180:
		b.apply(resume)
	}
}
