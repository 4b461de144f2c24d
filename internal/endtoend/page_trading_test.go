//go:build long

package endtoend

import (
	"fmt"
	"regexp"
	"testing"
)

// The screens on which the pages are tested, by their widths.
const desktop, tablet, phone = 1280, 800, 360

func (b *browser) resize(width int) {
	b.t.Helper()
	b.call("Emulation.setDeviceMetricsOverride",
		map[string]any{"width": width, "height": 600, "deviceScaleFactor": 1, "mobile": width == phone}, nil)
	b.until(fmt.Sprintf("innerWidth === %d", width))
	b.width = width
}

// fits waits until there are such elements, and all are shown within the screen's width.
func (b *browser) fits(elements string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`(boxes => boxes.length > 0 && boxes.every(r => r.width > 0 && r.left >= 0 && r.right <= %[1]d))
		([...document.querySelectorAll(%[2]q)].map(e => e.getBoundingClientRect())) &&
		document.documentElement.scrollWidth <= %[1]d`, b.width, elements))
}

// set gives fields their values: selector, value, selector, value.
func (b *browser) set(pairs ...string) {
	b.t.Helper()
	for ; len(pairs) > 0; pairs = pairs[2:] {
		b.eval(fmt.Sprintf(`(field => { field.value = %q; field.dispatchEvent(new Event('input', {bubbles: true})) })
			(document.querySelector(%q))`, pairs[1], pairs[0]))
	}
}

// marketsInBrowser finds a market in the list, which has the prices of markets that are not shown.
func marketsInBrowser(t *testing.T, b *browser, dir string) {
	const rows = "[...document.querySelectorAll('#market-rows strong')].map(e => e.textContent).join()"
	b.resize(desktop)
	b.choose("XYZ2-USD")
	b.fits("#market-rows a")
	b.has("#market-rows", `DEF-USD\s+\d+\.\d\d\s+\S?\d+\.\d\d %`)
	const symbol = "<img/src>"
	succeeds(t, "", "admin", "instrument", "add", symbol, "--tick", "0.01", "--lot", "1", "--dir", dir)
	succeeds(t, "", "admin", "halt", symbol, "--dir", dir)
	b.has("#market-rows", `<img\/src>\s+–\s+Halted`)
	b.until("document.querySelector('img') === null")

	b.resize(phone)
	b.until("!document.querySelector('#markets').checkVisibility()")
	b.eval("document.querySelector('#open-markets').click()")
	b.fits("#market-rows a, #market-filter")
	b.set("#market-filter", "nothing")
	b.has("#market-note", "^No market has this name")
	b.set("#market-filter", "xyz")
	b.until(rows + " === 'XYZ1-USD,XYZ2-USD,XYZ3-USD,XYZ4-USD'")
	b.enter("#market-filter", "xyz4")
	b.has("#open-markets", "^XYZ4-USD$")
	b.until("document.querySelector('#instrument').value === 'XYZ4-USD'") // the menu of wide screens
	b.until("!document.querySelector('#markets').checkVisibility()")
	b.set("#market-filter", "")
}

// orderFormInBrowser enters each type of order and each time in force, on a phone.
func orderFormInBrowser(b *browser) {
	b.resize(phone)
	b.choose("XYZ4-USD")
	order := func(side, kind, timeInForce, quantity, result string, fields ...string) {
		b.t.Helper()
		b.eval("document.querySelector('[name=side][value=" + side + "]').click()")
		b.set("#type", kind, "#time-in-force", timeInForce)
		b.set(fields...)
		b.fits("#ticket-form :is(input, select, button):enabled")
		b.enter("#quantity", quantity)
		b.insist()
		b.has("#order-rows", result)
	}
	order("sell", "limit", "DAY", "11", `Sell 11 XYZ4\s+20.00\s+–\s+open`, "#price", "20.00")
	order("buy", "limit", "FOK", "12", `Buy 12 XYZ4\s+20.00\s+FOK\s+–\s+cancelled`)
	order("buy", "limit", "IOC", "13", `Buy 13 XYZ4\s+20.00\s+IOC\s+11 at 20.00\s+cancelled`)
	order("sell", "limit", "GTT", "14", `Sell 14 XYZ4\s+20.10\s+until 2099-03-04 05:06 UTC\s+–\s+open`,
		"#price", "20.10", "#expiry", "2099-03-04T05:06")
	order("buy", "stop", "DAY", "2", `Buy 2 XYZ4\s+market\s+stop 19.00\s+–\s+rejected: the last price has passed the stop price`,
		"#stop-price", "19.00")
	order("buy", "stop", "DAY", "3", `Buy 3 XYZ4\s+market\s+stop 20.05\s+–\s+waits for its stop`, "#stop-price", "20.05")
	order("buy", "stop_limit", "GTC", "4", `Buy 4 XYZ4\s+20.10\s+stop 20.05, GTC\s+–\s+waits for its stop`)
	b.set("#stop-price", "0")
	b.enter("#quantity", "5")
	b.has("#answer", "^Not sent: the stop price must be above 0")

	// A market order cannot be good till cancelled. Its trade triggers both stops.
	order("buy", "market", "GTC", "7", `Buy 7 XYZ4\s+market\s+7 at 20.10\s+filled`)
	b.until("document.querySelector('#time-in-force').value === 'DAY'")
	b.has("#order-rows", `Buy 4 XYZ4[^B]*4 at 20.10\s+filled\s+Buy 3 XYZ4[^B]*3 at 20.10\s+filled`)
	b.fits("#order-rows td")
	b.set("#type", "limit")
}

// callPhaseInBrowser shows a call phase with a timer, in a book that overlaps by more levels than
// the page has room for.
func callPhaseInBrowser(t *testing.T, b *browser, dir string) {
	b.choose("XYZ4-USD")
	succeeds(t, "", "admin", "instrument", "change", "XYZ4", "--call-seconds", "7200", "--random-end-seconds", "30", "--dir", dir)
	succeeds(t, "", "admin", "halt", "XYZ4", "--dir", dir)
	succeeds(t, "", "admin", "resume", "XYZ4", "--dir", dir)
	list := succeeds(t, "", "admin", "instrument", "list", "--dir", dir)
	end := regexp.MustCompile(`XYZ4 .* until (\d\d:\d\d:\d\d UTC)`).FindStringSubmatch(list)
	if end == nil {
		t.Fatalf("the call phase has no end:\n%s", list)
	}
	for sender, side := range map[string]string{"CLIENT1": "buy", "CLIENT2": "sell"} {
		orders := ""
		for cents := range 41 {
			orders += fmt.Sprintf("%s XYZ4 10@20.%02d gtc\n", side, cents)
		}
		succeeds(t, orders, "client", "--sender", sender, "--fail-on-reject", "--dir", dir)
	}
	for _, width := range []int{phone, desktop} {
		b.resize(width)
		b.has("#call-end", `^Call phase ends at ([\d-]+ )?`+end[1]+` \(in \d.*\), or up to 30 s later$`)
		b.has("#near", `^10\s+20.28\s+10\s.*\s20.12\s+10$`)
		b.has("#near .indicative", `^10\s+20.20\s+10$`)
		b.fits("#call-end, #near td")
	}
	b.has("#market-rows [aria-current]", "^XYZ4.*Intraday auction")
	b.eval("document.querySelector('#near .indicative').click()")
	b.until("document.querySelector('#price').value === '20.20'")

	succeeds(t, "", "admin", "phase", "XYZ4", "call", "--dir", dir) // this takes the timer away
	b.has("#call-end", "^Call phase ends when an operator ends it$")
	succeeds(t, "", "admin", "phase", "XYZ4", "continuous", "--dir", dir)
	b.has("#bids", `^20.19\s+10\s`)
	b.until("document.querySelector('#call-end').textContent === '' && document.querySelector('#crossed').hidden")
	b.resize(tablet)
}
