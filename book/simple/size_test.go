package simple

import (
	"errors"
	"runtime"
	"testing"
)

func liveBytes() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

// The garbage collector lets the heap grow to twice the live bytes. So a thousand books fit into
// 700 MB if each has less than 350 KB.
func TestMemoryFollowsTheOpenOrders(t *testing.T) {
	const mostBytes = 350_000
	for name, past := range map[string]func(*Book){
		"nothing": func(*Book) {},
		"many trades": func(b *Book) {
			for range 5000 {
				mustAdd(t, b, Sell, 1, "2")
				mustAdd(t, b, Buy, 1, "2")
			}
		},
		"many orders that were filled": func(b *Book) {
			for range 5000 {
				mustAdd(t, b, Sell, 1, "2")
			}
			mustAdd(t, b, Buy, 5000, "2")
		},
		"many stops that were cancelled": func(b *Book) {
			var ids []ID
			for range 5000 {
				ids = append(ids, mustStop(t, b, Sell, 1, AnyPrice, "2").ID)
			}
			for _, id := range ids {
				if err := b.Cancel(id); err != nil {
					t.Fatal(err)
				}
			}
		},
	} {
		var books [10]*Book
		before := liveBytes()
		for i := range books {
			books[i] = newBook(t, maxCapacity)
			for price := range Price(20) {
				mustAdd(t, books[i], Buy, 1, ((1 + price) * cent).String())
			}
			past(books[i])
		}
		each := (int(liveBytes()) - int(before)) / len(books)
		runtime.KeepAlive(&books)
		t.Logf("after %s, a book with 20 orders has %d bytes", name, each)
		if each > mostBytes {
			t.Errorf("after %s, a book has more than %d bytes", name, mostBytes)
		}
	}
}

func TestABookThatFillsAndEmptiesSeldomMoves(t *testing.T) {
	b, moves := newBook(t, 1000), 0
	for range 500 {
		before := b.session.market
		for range 100 {
			mustAdd(t, b, Sell, 1, "2")
		}
		mustAdd(t, b, Buy, 100, "2")
		if b.session.market != before {
			moves++
		}
	}
	if moves < freeShrinks || moves > 2*freeShrinks {
		t.Errorf("the book has moved in %d of 500 rounds", moves)
	}
}

// The limit on the quantity includes an order's fills, so a move must keep them.
func TestAMoveKeepsTheFilledQuantity(t *testing.T) {
	b := newBook(t, 1000)
	id := mustAdd(t, b, Sell, 1<<31+1, "2").ID
	mustAdd(t, b, Buy, 1<<31, "2")
	b.session.resize(100)
	if _, err := b.Replace(id, 1<<31, "2"); !errors.Is(err, ErrQuantity) {
		t.Errorf("got %v", err)
	}
}
