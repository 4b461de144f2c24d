//go:build long

package endtoend

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"exchange/internal/cluster"
)

// lineAfterNotices returns the demo's next line that is no notice. On a busy machine, the demo may
// report a slow start or a change of leader before it prints its addresses.
func lineAfterNotices(output *bufio.Reader) string {
	for {
		line, _ := output.ReadString('\n')
		if !strings.HasPrefix(line, "* ") {
			return line
		}
	}
}

// The demo's page, first as programs see it, then in a real browser: an order is entered and
// filled, the leader is killed, and the page goes on. Then the majority is lost and returns, and
// the demo ends.
func TestPage(t *testing.T) {
	needShm(t)
	dir := filepath.Join(t.TempDir(), "cluster")
	c := programCommand("demo", "--quiet", "--dir", dir, "--heartbeat", steadyHeartbeat.String())
	out, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	said := bufio.NewReader(out)
	first := lineAfterNotices(said)
	second := lineAfterNotices(said)
	rest := make(chan string)
	go func() {
		all, _ := io.ReadAll(said)
		rest <- string(all)
	}()
	endDemo := sync.OnceFunc(func() {
		c.Process.Signal(syscall.SIGINT)
		text := <-rest
		if err := c.Wait(); err != nil {
			t.Errorf("demo ended with %v:\n%s%s", err, first, text)
		}
	})
	defer endDemo()
	url := regexp.MustCompile(`http://\S+`).FindString(first)
	if url == "" {
		t.Fatalf("the demo begins with %q and not with the page's address", first)
	}
	f, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	replica := "http://" + f.Replicas[0].HTTP
	t.Run("requests", func(t *testing.T) { orderRoutes(t, url, requests(t, url, replica)) })
	if answer, body := request(t, "GET", regexp.MustCompile(`http://\S+`).FindString(second), nil); !strings.Contains(body, "<title>Operator") {
		t.Errorf("the demo's second line %q leads to %s %.200s", second, answer.Status, body)
	}
	t.Run("browser", func(t *testing.T) {
		b := openPage(t, needChromium(t), url)
		marketsInBrowser(t, b, dir)
		orderFormInBrowser(b)
		callPhaseInBrowser(t, b, dir)
		auctionInBrowser(t, b, dir)
		inBrowser(t, b, func(id string) { killWhenWhole(t, dir, id) })
		if out, _, _ := run(t, "", "status", "--dir", dir); strings.Contains(out, "not backed") {
			t.Errorf("the visitor's trades have caused a warning:\n%s", out)
		}
		outageInBrowser(t, b, dir)
		keyInBrowser(t, b, dir, f)
		endInBrowser(b, url, endDemo)
	})
}

// killWhenWhole kills a replica of a demo as soon as all three vote.
func killWhenWhole(t *testing.T, dir, id string) {
	f, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	addresses := map[int]string{}
	for _, r := range f.Replicas {
		addresses[r.ID] = r.HTTP
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	whole, err := anyCluster.WaitFor(ctx, addresses, func(s cluster.Survey) bool { return s.Voters() == 3 })
	if err == nil {
		err = syscall.Kill(whole.Status(int(id[0]-'0')).PID, syscall.SIGKILL)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// requests checks who may ask what, at the demo's page and at a replica's. It returns the headers
// of the demo's page.
func requests(t *testing.T, url, replica string) map[string]string {
	secret := regexp.MustCompile(`"token":"(\w+)"`)
	_, text := request(t, "GET", url+"page/cluster", nil)
	token := secret.FindStringSubmatch(text)
	if token == nil {
		t.Fatalf("the demo's page gets no token: %s", text)
	}
	own := map[string]string{"Demo-Token": token[1], "Origin": strings.TrimSuffix(url, "/")}
	with := func(name, value string) map[string]string {
		h := map[string]string{name: value}
		for n, v := range own {
			if n != name {
				h[n] = v
			}
		}
		return h
	}
	for _, c := range []struct {
		method, url string
		header      map[string]string
		status      int
		has         string
	}{
		{"GET", replica + "/", nil, 200, "<!doctype html>"},
		{"HEAD", replica + "/", nil, 200, ""},
		{"GET", replica + "/page/main.js", nil, 200, "import"},
		{"GET", replica + "/page/none.js", nil, 404, "not found"},
		{"POST", replica + "/", nil, 405, "GET"},
		{"GET", replica + "/", map[string]string{"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}, 101, ""},
		{"GET", replica + "/page/replica", nil, 200, `"role"`},
		{"GET", replica + "/page/replica", map[string]string{"Origin": "http://elsewhere.example"}, 200, `{"id":1}`},
		{"GET", replica + "/page/replica", map[string]string{"Host": "elsewhere.example"}, 200, `{"id":1}`},
		{"GET", url + "page/cluster", map[string]string{"Host": "elsewhere.example"}, 403, "open " + url},
		{"GET", url + "demo/orders?after=0", nil, 403, "FIX"},
		{"GET", url + "demo/orders?after=0", own, 200, `"orders":[]`},
		{"POST", url + "demo/kill", with("Origin", "http://elsewhere.example"), 403, "page"},
		{"POST", url + "demo/kill", with("Demo-Token", "guess"), 403, "page"},
		{"POST", url + "demo/kill", with("X-Forwarded-For", "203.0.113.7"), 403, "proxy"},
		{"GET", url + "page/cluster", with("Via", "1.1 proxy"), 403, "proxy"},
		{"POST", url + "demo/key", own, 200, `"participant":"PAGE"`},
		{"GET", url + "demo/key", own, 403, "POST"},
		{"POST", url + "demo/key", with("Origin", "http://elsewhere.example"), 403, "page"},
		{"POST", url + "demo/key", with("Demo-Token", "guess"), 403, "page"},
		{"POST", url + "demo/key", with("X-Forwarded-For", "203.0.113.7"), 403, "proxy"},
		{"GET", url + "demo/kill", own, 403, "POST"},
		{"POST", url + "demo/order", own, 400, "not understood"},
	} {
		answer, body := request(t, c.method, c.url, c.header)
		if answer.StatusCode != c.status || !strings.Contains(body, c.has) {
			t.Errorf("%s %s %v: status %d, %s; want %d and %q", c.method, c.url, c.header, answer.StatusCode, body, c.status, c.has)
		}
	}
	if _, text := request(t, "GET", replica+"/page/cluster", nil); secret.MatchString(text) || strings.Contains(text, "operator_url") {
		t.Errorf("a replica's own page has a demo's token: %s", text)
	}
	answer, _ := request(t, "GET", replica+"/", nil)
	if policy := answer.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "default-src 'none'; script-src 'self'; style-src 'self'") {
		t.Errorf("Content-Security-Policy: %q", policy)
	}
	return own
}

func request(t *testing.T, method, url string, header map[string]string, content ...string) (*http.Response, string) {
	t.Helper()
	q, err := http.NewRequest(method, url, strings.NewReader(strings.Join(content, "")))
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range header {
		q.Header.Set(name, value)
	}
	q.Host = header["Host"]
	answer, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusSwitchingProtocols {
		return answer, ""
	}
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer, string(body)
}

// choose shows an instrument.
func (b *browser) choose(product string) {
	b.t.Helper()
	link := fmt.Sprintf(`document.querySelector('#market-rows [href="#%s"]')`, product)
	b.until(link + " !== null && location.hash !== ''")
	b.eval(link + ".click()")
	b.until(link + ".ariaCurrent === 'true'")
}

// insist confirms an order if the page asks, which depends on the book at that moment.
func (b *browser) insist() {
	b.t.Helper()
	b.eval("while (document.querySelector('#doubt').open) document.querySelector('#doubt-send').click()")
}

// has waits until an element's text matches a regular expression.
func (b *browser) has(element, pattern string) {
	b.t.Helper()
	b.until("/" + pattern + "/s.test(document.querySelector('" + element + "')?.innerText)")
}

// auctionInBrowser follows an auction of the page's own orders, and the cancel of one of its fills.
// An operator sets the phases, so that the test does not wait for a calendar.
func auctionInBrowser(t *testing.T, b *browser, dir string) {
	admin := func(words ...string) string {
		t.Helper()
		out, errs, status := run(t, "", append(append([]string{"admin"}, words...), "--dir", dir)...)
		if status != 0 {
			t.Fatal(words, out, errs)
		}
		return out
	}
	order := func(side, quantity, price string) {
		b.eval("document.querySelector('[name=side][value=" + side + "]').click(); document.querySelector('#quantity').value = " + quantity)
		b.enter("#price", price)
		b.has("#order-rows tr", quantity+" XYZ1.*open")
	}
	b.choose("XYZ1-USD")
	b.has("#phase", "Continuous")
	admin("phase", "XYZ1", "call")
	b.has("#phase", "Intraday auction")
	order("sell", "10", "10.00")
	order("sell", "20", "10.01")
	order("buy", "50", "10.03")
	b.has("#auction-result", "^Indicative price 10.03, volume 30, imbalance 20 to buy$")
	b.until("['demand', 'supply', 'indicative'].every(path => document.getElementById(path).getBBox().height > 0)")
	b.until("[...document.querySelectorAll('#ladder [data-own]')].map(cell => cell.dataset.own).join() === '50,20,10'")

	admin("phase", "XYZ1", "continuous")
	b.has("#trade-rows", "^Auction 10.03\\s+30\\s")
	b.until("document.querySelector('#auction').hidden && document.querySelector('#bids [data-own]')?.dataset.own === '20'")
	const candles = "document.querySelector('#candles').ariaLabel"
	b.until(candles + ".endsWith('close 10.03, volume 30')")
	fill := regexp.MustCompile(`(?m)^\s*(\d+)\s.*XYZ1.*\s20\s`).FindStringSubmatch(admin("trade", "list", "--symbol", "XYZ1"))
	if fill == nil {
		t.Fatal("no trade of 20 shares is listed")
	}
	admin("trade", "cancel", fill[1])
	b.has("#trade-rows", "^Auction 10.03\\s+10\\s")
	b.has("#volume", "^10$")
	b.until(candles + ".endsWith('volume 10')")

	// The sample traders' orders cross in a call of the demo's own instrument. Its calendar may end
	// the call at any moment.
	b.choose("AUC-USD")
	for end := time.Now().Add(3 * time.Minute); b.eval("/^Indicative price/.test(document.querySelector('#auction-result').innerText)") != "true" ||
		b.eval("document.querySelector('#auction').hidden") == "true"; time.Sleep(200 * time.Millisecond) {
		admin("phase", "AUC", "call")
		if time.Now().After(end) {
			t.Fatalf("the sample traders make no auction:\n%s", b.eval("document.body.innerText"))
		}
	}
}

func inBrowser(t *testing.T, b *browser, kill func(id string)) {
	const newest = "document.querySelector('#order-rows tr')?.innerText ?? ''"
	b.choose("ABC-USD")
	b.until("Number(document.querySelector('#last')?.textContent) > 0 && document.querySelector('#trade-rows tr') !== null")

	// Sellers come down to a price as high as this, if there are none yet.
	b.eval("document.querySelector('#quantity').value = 7")
	b.enter("#price", "150.00")
	b.insist()
	b.until("/Buy 7 ABC.*filled/s.test(" + newest + ")")

	// The few candles of a young market reach from the chart's first quarter to its last.
	b.until(`(canvas => [0, 0.75].every(from => canvas.getContext('2d')
		.getImageData(from * canvas.width, 0.85 * canvas.height, canvas.width / 4, 0.15 * canvas.height)
		.data.some(shade => shade < 210)))(document.querySelector('#candles canvas'))`)

	// An order that rests, until it is cancelled.
	b.enter("#price", "1.00")
	b.until("/1\\.00.*open/s.test(" + newest + ")")
	b.eval("document.querySelector('#order-rows button').focus()")
	b.press()
	b.until("/1\\.00\\s+–\\s+cancelled on request/s.test(" + newest + ")")

	// Another one rests while the leader is killed.
	b.enter("#price", "2.00")
	b.until("/2\\.00.*open/s.test(" + newest + ")")

	// A busy host may close any connection, so the test notes whether the page has lost its own.
	b.eval(`{ const close = WebSocket.prototype.close; window.lostFeed = false;
		WebSocket.prototype.close = function () { lostFeed = true; close.call(this) }; 0 }`)
	open := b.eval("document.querySelectorAll('#order-rows button').length")
	_, said := b.killLeader()
	own := `to replica \d stayed open`
	if b.eval("lostFeed") == "true" {
		own = "(" + own + "|was closed)"
	}
	want := fmt.Sprintf(`time: \d+ ms.*Your open orders are all there: %s of %[1]s\..*connection %s.*closed: \d+ of 4`, open, own)
	if !regexp.MustCompile(want).MatchString(said) {
		t.Errorf("the page says %q; want %q", said, want)
	}
	b.eval("document.querySelector('#order-rows button').focus()")
	b.press()
	b.until("/2\\.00.*cancelled/s.test(" + newest + ")")

	// The page's market data fails over when its own replica dies.
	b.eval("lostFeed = false")
	kill(b.source())
	b.until("lostFeed")
	b.has("#source", `(at|from) replica \d$`)
	volume := b.eval("document.querySelector('#volume').textContent")
	b.until("document.querySelector('#volume').textContent !== '" + volume + "'")
	b.eval("document.querySelector('#quantity').value = 8")
	b.enter("#price", "900.00")
	b.insist()
	b.until("/Buy 8 ABC.*filled/s.test(" + newest + ")")

	// The demo starts the killed replica again, and nothing is said of it then.
	b.source()

	// An instrument with decimals of its own.
	b.choose("BTC-USD")
	b.until("/\\d{5}\\.\\d\\d\\s+0\\.0\\d+/.test(document.querySelector('#trade-rows tr')?.innerText)")
	b.until("/\\d{5}\\.\\d\\d\\s+0\\.\\d+/.test(document.querySelector('#asks').innerText)")
	b.until(`[...document.querySelectorAll('#sides td + td:not(:empty), #trade-rows td:nth-child(2)')]
		.every(cell => /\.\d{5}$/.test(cell.textContent))`)
	b.eval("document.querySelector('#quantity').value = '0.00007'")
	b.enter("#price", "650000.01")
	b.insist()
	b.until("/Buy 0\\.00007 BTC-USD.*650000\\.01.*0\\.00007 at \\d{5}\\..*filled/s.test(" + newest + ")")

	// The decimals of one instrument leave the other balances as they are, and push nothing out of
	// view. A price that the user has emptied stays empty, also after the next trade.
	b.enter("#price", "1000.01")
	b.has("#order-rows tr", "1000.01.*open")
	b.has("#balance-rows", `BTC\s+100.00007\s.*DEF\s+100,000\s+100,000\s`)
	b.resize(desktop)
	b.until("[...document.querySelectorAll('#orders, #balances, #fills')].every(box => box.scrollWidth <= box.clientWidth)")
	b.eval("document.activeElement.blur()")
	b.set("#price", "")
	volume = b.eval("document.querySelector('#volume').textContent")
	b.until("document.querySelector('#volume').textContent !== '" + volume + "'")
	b.until("document.querySelector('#price').value === ''")

	b.eval("document.querySelector('#quantity').value = '5000'")
	b.enter("#price", "60000.00")
	b.insist()
	b.has("#order-rows", "rejected: ")
	b.breaksNoWord()
	b.resize(phone)
	b.fits("main > section:not([hidden], #markets)")
	b.breaksNoWord()
	b.eval("document.querySelector('#side-sell').click(); scrollTo(0, 0)")
	b.until(fmt.Sprintf(onScreen, "#to-buy"))
	b.tap("#to-buy")
	b.until(fmt.Sprintf(onScreen, "#enter"))
	b.has("#enter", "^Buy BTC")
	for _, fault := range b.faults {
		t.Errorf("the page has a fault: %s", fault)
	}
}
