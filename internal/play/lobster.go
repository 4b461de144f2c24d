package play

import (
	"errors"
	"io"
	"time"

	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// lobster reads a message file of LOBSTER.
func (f *File) lobster(in io.Reader) (reader, error) {
	if f.Recorded != nil || len(f.Instruments) > 1 {
		return nil, errors.New("a LOBSTER file has one instrument and no symbol; name one symbol, and no recorded one")
	}
	return func(emit func(step) error) error {
		b := newRecordedBook[uint64](f, emit, bestLevels)
		for line, err := range orderflow.LobsterLines(in) {
			if err != nil {
				return err
			}
			b.advance(time.Duration(line.Time * float64(time.Second)))
			followLobster(b, &line)
			if b.err != nil {
				return b.err
			}
		}
		return b.finish()
	}, nil
}

func followLobster(b *recordedBook[uint64], line *orderflow.LobsterLine) {
	const priceDecimals = 4
	in := &b.books[0]
	s := step{side: book.Buy, price: rescale(line.Price, priceDecimals, in.Decimals.Price()),
		qty: rescale(int64(line.Size), 0, in.Decimals.Quantity())}
	if line.Direction < 0 {
		s.side = book.Sell
	}
	ends := line.Type == orderflow.LobsterReduce || line.Type == orderflow.LobsterDelete
	if ends && b.open[line.ID] == nil && !in.paused {
		b.settle()
		b.dropCrossing(&s) // the unknown order has rested at this price until now
	}
	switch line.Type {
	case orderflow.LobsterAdd:
		b.add(line.ID, s)
	case orderflow.LobsterReduce:
		b.reduce(line.ID, s.qty)
	case orderflow.LobsterDelete:
		b.cancel(line.ID)
	case orderflow.LobsterVisible:
		b.execute(line.ID, s)
	case orderflow.LobsterHidden:
		b.hiddenTrade(0, s.price)
	case orderflow.LobsterHalt:
		b.pause(0, line.Price != 1)
	default:
		b.send(step{op: opHidden})
	}
}
