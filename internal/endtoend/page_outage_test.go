//go:build long

package endtoend

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/cluster"
)

// freezeMajority stops the processes of all replicas but one, and returns a function that lets them
// continue. The demo would restart a killed replica at its own time.
func freezeMajority(t *testing.T, dir, spared string) (thaw func()) {
	s, _ := waitFor(t, dir, func(s cluster.Survey) bool { return s.Voters() == 3 && s.AllServe() })
	signal := func(signal syscall.Signal) {
		for id, status := range s.Answers() {
			if fmt.Sprint(id) == spared {
				continue
			}
			if err := syscall.Kill(status.PID, signal); err != nil {
				t.Errorf("replica %d: %v", id, err)
			}
		}
	}
	signal(syscall.SIGSTOP)
	return func() { signal(syscall.SIGCONT) }
}

// source returns the replica from which the page has its market data.
func (b *browser) source() string {
	b.t.Helper()
	b.until(`(window.from = /^Live from replica (\d)$/.exec(document.querySelector('#source')?.textContent)) !== null`)
	return b.eval("from[1]")
}

// loseNext holds the page's next request with a method until the test calls lose() in the page. The
// request then fails, and the page finds that its time for retries is over.
func (b *browser) loseNext(method string) {
	b.t.Helper()
	b.eval(fmt.Sprintf(`{ const real = fetch, now = Date.now; delete window.lose;
		window.fetch = async (url, request) => {
			if (request?.method !== %q) return real(url, request);
			window.fetch = real;
			await new Promise(go => { window.lose = go });
			Date.now = () => { Date.now = now; return Infinity };
			throw new TypeError('lost') }; 0 }`, method))
}

// outageInBrowser loses the majority while an order is on its way, sends another order and a
// cancel, and recovers.
func outageInBrowser(t *testing.T, b *browser, dir string) {
	b.resize(desktop)
	b.choose("XYZ3-USD")
	b.eval("document.querySelector('#side-buy').click()")

	// The mark of a large order of one's own must not push the book's columns out of view.
	b.set("#price", "1.00")
	b.enter("#quantity", "1234567")
	b.until("document.querySelector('#bids [data-own]') !== null")
	b.until("(box => box.scrollWidth <= box.clientWidth)(document.querySelector('#ladder'))")

	b.set("#price", "3.00")
	for _, quantity := range []string{"31", "32"} {
		b.enter("#quantity", quantity)
		b.has("#order-rows tr", "^Buy "+quantity+" XYZ3.*open")
	}
	b.loseNext("POST")
	b.enter("#quantity", "33")
	b.until("window.lose !== undefined")

	func() {
		defer freezeMajority(t, dir, b.source())()
		b.has("#stop", `^Trading has stopped\. Replica \d reports: .*majority`)
		b.has("#phase", "^Stopped$")
		b.has("#source", "^No live market data$")
		b.has("#order-rows tr", `^Buy 33 XYZ3.*no answer yet: trading has stopped`)
		b.eval("lose()")
		b.has("#order-rows tr", `^Buy 33 XYZ3.*unknown: `)

		b.set("#quantity", "34")
		b.tap("#enter")
		b.has("#answer", `^Not sent: trading has stopped\.$`)

		// The cancel must outlast the time for which the page repeats an order.
		b.loseNext("DELETE")
		b.tap(`[aria-label="Cancel Buy 32 XYZ3"]`)
		b.until("window.lose !== undefined")
		b.eval("lose()")
		b.has("#order-rows", `Buy 32 XYZ3[^B]*open\s+Not cancelled yet: trading has stopped.*Buy 31 XYZ3[^B]*open\s+Cancel\s`)

		b.tap("#kill")
		b.has("#leader-result", "no leader now|no majority")
		b.resize(phone)
		b.middle("#enter")
		b.until(fmt.Sprintf(onScreen, "#stop"))
		b.fits("#stop, #order-rows button")
	}()

	b.has("#order-rows", `^Buy 33 XYZ3[^B]*not entered: .*Buy 32 XYZ3[^B]*–\s+cancelled on request\s+Buy 31 XYZ3[^B]*open`)
	b.has("#phase", "^Continuous$")
	b.source()
	b.until(`!/stopped|majority|no leader|unknown|Not sent|Not cancelled|cannot be read|not ready|Buy 34/
		.test(document.body.innerText)`)
	haltInBrowser(t, b, dir)
}

// haltInBrowser sends an order and a cancel while an operator has halted the market.
func haltInBrowser(t *testing.T, b *browser, dir string) {
	succeeds(t, "", "admin", "halt", "--dir", dir)
	b.has("#stop", "^Trading has stopped: XYZ3-USD is halted")
	b.enter("#quantity", "35")
	b.has("#answer", "^Buy 35 XYZ3: rejected")

	// A refused cancel stays in its row, and the user can try again.
	const cancel = `[aria-label="Cancel Buy 31 XYZ3"]`
	b.eval(`{ const real = fetch; window.fetch = async (url, request) => {
		if (request?.method !== 'DELETE') return real(url, request);
		window.fetch = real;
		return Response.json({message: '<img src=x>'}, {status: 400}) }; 0 }`)
	b.eval(fmt.Sprintf("document.querySelector(%q).click()", cancel))
	b.has("#order-rows", `Buy 31 XYZ3[^B]*open\s+Not cancelled: <img src=x>`)
	b.eval(fmt.Sprintf("document.querySelector(%q).click()", cancel))
	b.has("#order-rows", `Buy 31 XYZ3[^B]*–\s+cancelled on request`)

	succeeds(t, "", "admin", "resume", "--dir", dir)
	b.until("document.querySelector('#stop').textContent === ''")
}

// endInBrowser ends the demo under its page.
func endInBrowser(b *browser, url string, endDemo func()) {
	b.call("Page.navigate", map[string]any{"url": url}, nil)
	b.has("#firm", "^Logged in as PAGE$")
	b.has("#bids", `\d`)
	endDemo()
	b.has("#stop", `^Trading has stopped: the demo has ended\.$`)
	b.set("#price", "1.00")
	b.tap("#enter")
	b.has("#answer", `^Not sent: the demo has ended\.$`)
	if len(b.faults) > 0 {
		b.t.Errorf("the page has faults: %s", strings.Join(b.faults, "\n"))
	}
}
