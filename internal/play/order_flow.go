package play

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// recordGap is the time between two records of an order-flow file, which has no times.
const recordGap = 10 * time.Millisecond

// orderFlow takes a file's prices as ticks, and its quantities as lots.
func (f *File) orderFlow(in io.Reader) (reader, error) {
	stream, err := orderflow.NewStream(in)
	if err != nil {
		return nil, err
	}
	if f.From != 0 {
		return nil, errors.New("an order-flow file has no times of day; play it from its beginning")
	}
	symbols, count := f.recorded(func(i int) string { return orderflow.Symbol(uint16(i)) }), stream.Header.Symbols
	instruments := make([]int, count)
	for number := range instruments {
		instruments[number] = slices.Index(symbols, orderflow.Symbol(uint16(number)))
	}
	for i, symbol := range symbols {
		if !slices.Contains(instruments, i) {
			return nil, fmt.Errorf("it has no symbol %s for %s; its symbols are S0 to S%d",
				symbol, f.Instruments[i].Symbol, count-1)
		}
	}
	if count > len(symbols) && f.Recorded == nil {
		f.notify(fmt.Sprintf("the file has %d symbols, and only the first %d are played; name more symbols to play all",
			count, len(symbols)))
	}
	return func(emit func(step) error) error {
		number := -stream.Header.Prefill
		for r, err := range stream.Records {
			number++
			if err == nil && instruments[r.Symbol] >= 0 {
				in := &f.Instruments[instruments[r.Symbol]]
				err = emit(step{op: r.Op, side: book.Side(r.Side), instrument: instruments[r.Symbol], id: r.ID,
					newID: r.Aux, price: times(r.Price, in.Tick), qty: times(int64(r.Qty), in.Lot),
					time: time.Duration(max(number, 0)) * recordGap})
			}
			if err != nil {
				return err
			}
		}
		return nil
	}, nil
}
