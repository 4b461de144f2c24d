package web

import (
	"errors"
	"sync"

	"exchange/internal/marketdata/bulk"

	"github.com/valyala/fasthttp"
)

// largeBooks answers requests for whole order books (levels 2 and 3), which are expensive. All
// requests that wait for the same product and level share one answer.
type largeBooks struct {
	feed *market
	mu   sync.Mutex
	book map[bookOf]*Shared[[]byte] // one entry for each product and level requested so far
}

type bookOf struct {
	product string
	level   int
}

// bookRest is the value of Shared.Rest for books. After a book is built, the pause is as long as
// the build took, which leaves half of the time to other work.
const bookRest = 1

var errNoProduct = errors.New("no such product: /products lists all")

// ask returns the JSON of a product's book. The book is at least as new as the call.
func (b *largeBooks) ask(of bookOf) ([]byte, error) {
	b.mu.Lock()
	s := b.book[of]
	if s == nil {
		size := 0 // size of the previous answer, to size the next buffer
		s = &Shared[[]byte]{Rest: bookRest, Make: func() (text []byte, err error) {
			write, err := b.copy(make([]byte, 0, size+size/8), of)
			if err == nil {
				text = write(new(bulk.Work).Step)
			}
			size = len(text)
			return text, err
		}}
		b.book[of] = s
	}
	b.mu.Unlock()
	return s.Ask()
}

// copy copies the book while it holds the market's mutex, and returns a function that finishes the
// JSON without the mutex. WebSocket clients get no events while the mutex is held.
func (b *largeBooks) copy(dst []byte, of bookOf) (write func(step func()) []byte, err error) {
	if err := b.feed.current(); err != nil {
		return nil, err
	}
	defer b.feed.mu.Unlock()
	p := b.feed.market.Product(of.product)
	if p == nil {
		return nil, errNoProduct
	}
	return b.feed.market.CopyBook(dst, p, of.level), nil
}

// book answers a request for /products/ID/book.
func (s *Server) book(c *fasthttp.RequestCtx, name string) {
	if err := s.feed.current(); err != nil {
		unavailable(c, err)
		return
	}
	p := named(s.feed.market, name)
	if p == nil {
		s.feed.mu.Unlock()
		refuse(c, fasthttp.StatusNotFound, errNoProduct.Error())
		return
	}
	level, ok := number(c, "level", 1, 1, 3)
	if ok && level == 1 {
		give(c, s.feed.market.AppendBook(nil, p, 1))
	}
	s.feed.mu.Unlock()
	if !ok || level == 1 {
		return
	}
	text, err := s.books.ask(bookOf{p.ID, int(level)})
	if err != nil {
		unavailable(c, err)
		return
	}
	give(c, text)
}
