//go:build long

package endtoend

import (
	"fmt"
	"strings"
	"testing"
)

// thinMarket has a fee of 1 %, and no orders but those that the test enters for MAKER.
const thinMarket = `reference_price = '10'
taker_fee = '1%'
fees_to = 'HOUSE'
[demo]
ranking = 'USD'
[[firms]]
name = 'HOUSE'
[[firms]]
name = 'MAKER'
funds = { USD = 100_000, ABC = 100_000 }`

// visit is a visitor's browser on a demo's own page.
type visit struct {
	*browser
	dir string
}

func TestAFirstVisit(t *testing.T) {
	chromium := needChromium(t)
	dir, f, _ := startMarket(t, "--market", writeMarket(t, thinMarket), "--replicas", "1")
	v := visit{openPage(t, chromium, f.Page), dir}
	v.seesTheFirstScreen()
	v.seesThePrice()
	v.ordersOnce()
	v.keepsHerClick()
	v.readsHerLedger()
	for _, fault := range v.faults {
		t.Errorf("the page has a fault: %s", fault)
	}
}

// A busy replica may not answer in time, although its feed goes on. The page must ask again.
func TestTheChartGetsItsHistoryFromASlowReplica(t *testing.T) {
	chromium := needChromium(t)
	dir, f, _ := startMarket(t, "--market", writeMarket(t, thinMarket), "--replicas", "1")
	v := visit{openPage(t, chromium, "about:blank"), dir}
	v.makerEnters("buy ABC 7@10.00\nsell ABC 7@10.00\n")
	v.call("Page.enable", nil, nil)
	v.call("Page.addScriptToEvaluateOnNewDocument", map[string]any{"source": `{
		const real = fetch;
		window.unanswered = new Set();
		window.fetch = (url, options) => {
			if (!/\/(trades|candles)/.test(url) || unanswered.has(url)) return real(url, options);
			unanswered.add(url);
			return new Promise((_, fail) => { options.signal.onabort = () => fail(options.signal.reason); });
		};
	}`}, nil)
	v.call("Page.navigate", map[string]any{"url": f.Page}, nil)
	const hasHistory = "document.querySelector('#candles')?.ariaLabel?.endsWith('close 10, volume 7') === true"
	v.until("window.unanswered?.size === 1 && " + hasHistory)
	v.eval("(list => { list.value = 60; list.onchange() })(document.querySelector('#interval'))")
	v.until("unanswered.size === 2 && " + hasHistory)
	for _, fault := range v.faults {
		t.Errorf("the page has a fault: %s", fault)
	}
}

func (v visit) makerEnters(orders string) {
	v.t.Helper()
	succeeds(v.t, orders, "client", "--sender", "MAKER", "--fail-on-reject", "--dir", v.dir)
}

// owns waits for a balance.
func (v visit) owns(currency, balance string) {
	v.t.Helper()
	v.has("#balance-rows", currency+`\s+`+balance+`(\.00)?\s`)
}

func (v visit) seesTheFirstScreen() {
	v.call("Emulation.setDeviceMetricsOverride",
		map[string]any{"width": 1440, "height": 900, "deviceScaleFactor": 1, "mobile": false}, nil)
	v.owns("USD", "10,000,000")
	v.owns("ABC", "100,000")
	v.has("#ranking-rows", `^1\s+MAKER`) // The richer visitor is not ranked.
	v.until(`['ticket', 'trades', 'orders', 'balances', 'ranking'].map(id => document.getElementById(id).getBoundingClientRect())
		.every(box => box.height > 150 && box.bottom <= 900)`)

	v.tap("#market-filter")
	v.call("Input.dispatchKeyEvent", map[string]any{"type": "keyDown", "key": "q", "text": "q"}, nil)
	v.has("#market-note", "^No market has this name")
}

func (v visit) seesThePrice() {
	v.set("#type", "market", "#quantity", "20")
	v.has("#estimate", "nothing to trade with")
	v.makerEnters("sell ABC 10@10.00 gtc\nsell ABC 10@15.00 gtc\nsell ABC 1000@20.00 gtc\nbuy ABC 5@9.00 gtc\nbuy ABC 5@6.00 gtc")
	v.tap("[name=side][value=sell]")
	v.has("#estimate", "^You get about 74.25 USD for 10 ABC.*33.3 % below the best price.*shows only 10 ABC")
	v.tap("[name=side][value=buy]")
	v.has("#estimate", "^You pay about 252.50 USD for 20 ABC, with a fee of 2.50 USD")
	v.tap("#enter")
	v.has("#doubt[open]", "at 15, which is 50.0 % above the best price of 10.*252.50 USD")
	v.press() // A second Enter goes back.
	v.until("!document.querySelector('#doubt').open && !document.querySelector('#order-rows tr')")

	// The cheap offers go while she reads the question.
	v.tap("#enter")
	succeeds(v.t, "", "admin", "cancel-orders", "--participant", "MAKER", "--dir", v.dir)
	v.makerEnters("sell ABC 1000@20.00 gtc")
	v.has("#estimate", "^You pay about 404.00 USD")
	v.tap("#doubt-send")
	v.has("#doubt[open]", "^The price has changed.*404.00 USD")
	v.tap("#doubt-send")
	v.owns("USD", "9,999,596")

	// 100 USD would buy five shares, but not with their fee.
	v.set("#type", "funds", "#funds", "100")
	v.has("#estimate", "^You pay about 80.80 USD for 4 ABC")
	v.tap("#enter")
	v.has("#order-rows", `^Buy ABC for 100 USD\s+market\s+4 at 20.00\s+filled`)
	v.has("#balance-rows", `USD\s+9,999,515.20\s+9,999,515.20\s+ABC\s+100,024\s`)
}

// ordersOnce moves the page's clocks itself, so that no result depends on the machine's speed.
func (v visit) ordersOnce() {
	v.eval(`{ window.clock = performance.now(); performance.now = () => clock; window.ids = new Set();
		const real = fetch, now = Date.now; window.fetch = async (url, request) => {
			if (request?.method !== 'POST') return real(url, request);
			ids.add(JSON.parse(request.body).client_oid);
			const answer = await real(url, request);
			if (!window.losing || !answer.ok) return answer;
			await new Promise(go => { window.lose = go });
			window.losing = false;
			Date.now = () => { Date.now = now; return Infinity }; // The page gives the request up.
			throw new TypeError('lost') }; 0 }`)
	v.set("#type", "market", "#quantity", "1")
	v.tap("#enter")
	v.owns("ABC", "100,025")
	v.tap("#enter") // a double tap
	v.eval("clock += 5000")
	x, y := v.middle("#enter")
	v.mouse("mousePressed", x, y, 2) // a slow double click
	v.mouse("mouseReleased", x, y, 2)

	v.eval("window.losing = true")
	v.enter("#quantity", "10")
	v.has("#answer", "^Buy 10 ABC: filled")
	v.eval("clock += 5000")
	v.tap("#enter")
	v.has("#answer", "is not sent twice")
	v.until("window.lose !== undefined")
	v.eval("clock += 5000; lose()")
	v.tap("#enter")
	v.has("#answer", "was not entered twice")

	v.eval("clock += 5000")
	v.tap("#enter") // This time she means it.
	v.owns("ABC", "100,045")
	v.until("ids.size === 3")
	v.eval("delete performance.now")
}

func (v visit) keepsHerClick() {
	v.set("#type", "limit", "#price", "19.00")
	v.enter("#quantity", "50")
	v.has("#order-rows", `^Buy 50 ABC\s+19.00\s+–\s+open`)
	v.has("#bids", "^19.00")
	v.has("#balance-rows", `\s959.50 on hold`)
	v.eval("window.button = document.querySelector('#order-rows button'); button.focus()")
	for i, cell := range []string{"#order-rows td", "#balance-rows td", "#fill-rows td", "#trade-rows td", "#bids td"} {
		v.eval(fmt.Sprintf(`(text => getSelection().setBaseAndExtent(text, 0, text, 3))(document.querySelector(%q).firstChild)`, cell))
		v.makerEnters("sell ABC 1@19.00")
		v.owns("ABC", fmt.Sprint("100,0", 46+i))
		v.has("#order-rows", fmt.Sprint(i+1, " at 19.00"))
		v.has("#fill-rows", fmt.Sprintf("(19.00.*){%d}", i+1))
		v.has("#bids", fmt.Sprint(`^19.00\s+`, 49-i))
		v.until("String(getSelection()).length === 3 && document.activeElement === button")
	}

	// While the mouse button is down, the order trades, and a new order takes its place.
	x, y := v.middle("#order-rows button")
	v.mouse("mousePressed", x, y, 1)
	v.makerEnters("sell ABC 1@19.00")
	v.set("#price", "18.00")
	v.eval("document.querySelector('#ticket-form').requestSubmit()")
	v.has("#order-rows", `18.00\s+–\s+open.*6 at 19.00`)
	v.mouse("mouseReleased", x, y, 1)
	v.has("#order-rows", `18.00\s+–\s+open.*6 at 19.00\s+cancelled`)
}

func (v visit) readsHerLedger() {
	succeeds(v.t, "", "admin", "withdraw", "PAGE", "USD", "7", "--id", "wire-7", "--dir", v.dir)
	v.has("#ledger-rows", `withdrawal\s+wire-7\s+-7(.00)? USD.*deposit\s+\S+\s+10,000,000(.00)? USD`)
	v.makerEnters(strings.Repeat("sell ABC 1@18.00\n", 50))
	v.eval(`{ const menu = document.querySelector('#ledger-of');
		[...menu.options].find(o => o.text === 'Ledger of USD').selected = true; menu.dispatchEvent(new Event('change')) }`)
	v.has("#ledger-rows", `^([^\n]*trade\s+ABC-USD\s+-18(.00)? USD[^\n]*(\n|$)){50}`)
	v.tap("#ledger-older")
	v.has("#ledger-rows", `fee\s+ABC-USD\s+-4.00 USD\s+9,999,596.00\s.*deposit`)
}
