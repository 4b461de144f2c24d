package server

import "exchange/book"

// prefaulter has the market's next pages made ready outside the loop.
type prefaulter struct {
	work  chan func() // nil: the replica has no goroutines
	index uint64      // the market's, at the last look
}

// start is called before the loop turns.
func (p *prefaulter) start(ended <-chan struct{}) {
	p.work = make(chan func(), 1)
	go func() {
		for {
			select {
			case <-ended:
				return
			case fault := <-p.work:
				fault()
			}
		}
	}()
}

// follow runs on the loop, and never waits.
func (p *prefaulter) follow(m *book.Market) {
	if m.Index() != p.index && len(p.work) < cap(p.work) {
		p.index = m.Index()
		p.work <- book.Prefault(m)
	}
}
