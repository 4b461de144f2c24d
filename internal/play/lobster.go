package play

import (
	"errors"
	"io"
	"time"

	"exchange/book"
)

// lobster reads a message file of LOBSTER.
func (f *File) lobster(in io.Reader) (reader, error) {
	if f.Recorded != nil || len(f.Instruments) > 1 {
		return nil, errors.New("a LOBSTER file has one instrument and no symbol; name one symbol, and no recorded one")
	}
	return func(emit func(step) error) error {
		b := newRecordedBook[uint64](f, emit, bestLevels)
		named := false
		for line, err := range lobsterLines(in) {
			if err != nil {
				return err
			}
			if line.Further && !named {
				named = true
				f.notify("the columns after the sixth are ignored")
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

func followLobster(b *recordedBook[uint64], line *lobsterLine) {
	const priceDecimals = 4
	in := &b.books[0]
	s := step{side: book.Buy, price: rescale(line.Price, priceDecimals, in.Decimals.Price())}
	s.setQuantity(line.Size, 0, in.Decimals.Quantity())
	if line.Direction < 0 {
		s.side = book.Sell
	}
	ends := line.Type == lobsterReduce || line.Type == lobsterDelete
	if ends && b.open[line.ID] == nil && !in.paused {
		b.settle()
		b.dropCrossing(&s) // the unknown order has rested at this price until now
	}
	switch line.Type {
	case lobsterAdd:
		b.add(line.ID, s)
	case lobsterReduce:
		b.reduce(line.ID, s.qty)
	case lobsterDelete:
		b.cancel(line.ID)
	case lobsterVisible:
		b.execute(line.ID, s)
	case lobsterHidden:
		b.hiddenTrade(0, s.price)
	case lobsterHalt:
		b.pause(0, line.Price != 1)
	default:
		b.send(step{op: opHidden})
	}
}
