package server

import "exchange/book"

// prefaulter makes the kernel map the memory pages that the market will use next. It does that on
// its own goroutine, so that the loop does not wait for page faults.
type prefaulter struct {
	work  chan func() // nil if start was not called, as in a simulation
	index uint64      // the market's command index when work was last sent
}

// start starts the goroutine, which runs until the channel ended is closed. It must be called
// before the loop starts.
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

// follow gives the goroutine the next pages to map. It does nothing if the market has applied no
// command since the goroutine last got work, or if that work is still queued. follow runs on the
// loop, and never blocks.
func (p *prefaulter) follow(m *book.Market) {
	if m.Index() != p.index && len(p.work) < cap(p.work) {
		p.index = m.Index()
		p.work <- book.Prefault(m)
	}
}
