//go:build long

package endtoend

import (
	"net/url"
	"regexp"
	"testing"
	"time"

	"exchange/internal/client/rest"
	"exchange/internal/cluster"
)

// orderRoutes trades through the demo's own routes, which programs may use with the page's headers.
func orderRoutes(t *testing.T, page string, own map[string]string) {
	post := func(route, body string, status int, has string) {
		t.Helper()
		if answer, text := request(t, "POST", page+"demo/"+route, own, body); answer.StatusCode != status ||
			!regexp.MustCompile(has).MatchString(text) {
			t.Fatalf("%s %s: status %d, %s", route, body, answer.StatusCode, text)
		}
	}
	version := "0"
	shows := func(pattern string) {
		t.Helper()
		for end := time.Now().Add(time.Minute); ; {
			_, text := request(t, "GET", page+"demo/orders?after="+version, own)
			version = regexp.MustCompile(`\d+`).FindString(text)
			if regexp.MustCompile(pattern).MatchString(text) {
				return
			}
			if time.Now().After(end) {
				t.Fatalf("the orders are %s; want %s", text, pattern)
			}
		}
	}
	post("order", `{"side":"sell","symbol":"XYZ3","quantity":10,"price":"12.5"}`, 200, `^""\n$`)
	post("order", `{"side":"buy","symbol":"XYZ3","quantity":"4","price":""}`, 200, "")
	post("order", `{"side":"buy","symbol":"XYZ3","quantity":1,"price":"1.001"}`, 200, "")
	shows(`{"id":"P3",[^}]*"state":"rejected","reason":"price too precise`)
	post("order", `{"side":"buy","symbol":"NONE","quantity":1}`, 400, "no instrument")
	post("order", `{"side":"buy","symbol":"XYZ3","quantity":0}`, 400, "above 0")
	post("cancel", `{"id":"P2"}`, 400, "is not open")
	post("cancel", `{"id":"P1"}`, 200, "")
	shows(`{"id":"P2","side":"buy","symbol":"XYZ3","quantity":4,"price":"","filled":4,"average":"12.50","state":"filled","reason":""}.*` +
		`{"id":"P1","side":"sell","symbol":"XYZ3","quantity":10,"price":"12.50","filled":4,"average":"12.50","state":"cancelled"`)
}

// keyInBrowser trades on a replica's own page, with a key that the user enters.
func keyInBrowser(t *testing.T, b *browser, dir string, f *cluster.File) {
	waitFor(t, dir, func(s cluster.Survey) bool { return s.Voters() == 3 && s.AllServe() })
	key := addKey(t, dir, "OUTSIDE1")
	own, other := rest.New(key, webURLs(f, 0)...), rest.New(rest.KeyOf(f.APIKeys[0]), webURLs(f, 0)...)
	b.call("Page.navigate", map[string]any{"url": "http://" + f.Replicas[1].HTTP + "/#XYZ2-USD"}, nil)
	b.until("location.host === '" + f.Replicas[1].HTTP + "'")
	b.source()
	b.until("document.querySelector('#ticket').hidden && !document.querySelector('#account').hidden")

	// This is what a page sees that came from another host without TLS.
	b.eval("Object.defineProperty(crypto, 'subtle', {configurable: true}); document.querySelector('#account').click()")
	b.has("#login-result", "only on https and on localhost")
	b.eval("delete crypto.subtle; document.querySelector('#account').click()")

	b.eval("document.querySelector('#login-key').value = '" + key.Key + "'")
	b.eval("document.querySelector('#login-secret').value = '" + key.Secret + "'")
	b.enter("#login-passphrase", "wrong")
	b.has("#login-result", "Invalid Passphrase")
	b.enter("#login-passphrase", key.Passphrase)
	b.until("!document.querySelector('#ticket').hidden && document.querySelector('#login-secret').value === ''")
	b.until("localStorage.length + document.cookie.length === 0")

	// The login outlasts a reload.
	b.eval("window.old = true; location.reload()")
	b.until("!window.old && document.querySelector('#firm')?.textContent === 'Logged in as OUTSIDE1'")
	b.source()

	// The first answer is lost, so the page sends the order to a second replica.
	b.eval(`{ const real = fetch; window.posted = []; window.fetch = async (url, request) => {
		const answer = await real(url, request);
		if (request?.method === 'POST' && posted.push(url) === 1) throw new TypeError('lost');
		return answer; }; 0 }`)
	b.enter("#price", "20.00")
	b.until("new Set(posted).size > 1")
	b.has("#order-rows", "^Buy 100 XYZ2.*open")

	// Only the channel user tells of a fill, also after the page's replica has died.
	sell := func() {
		if _, err := other.Create(t.Context(), rest.NewOrder{ProductID: "XYZ2-USD", Side: "sell", Price: "20", Size: "30"}); err != nil {
			t.Fatal(err)
		}
	}
	killWhenWhole(t, dir, b.source())
	sell()
	b.has("#order-rows", "30 at 20.00")
	sell()
	b.has("#order-rows", "60 at 20.00")
	if all, err := own.Orders(t.Context(), url.Values{"status": {"all"}}); len(all) != 1 {
		t.Errorf("the page has made the orders %+v, %v", all, err)
	}
	b.enter("#price", "20.001")
	b.has("#answer", "rejected, price too precise")
	b.has("#fill-rows", "^Bought 30 XYZ2")
	b.has("#estimate", "^Value 2,?000.1")
	b.enter("#quantity", "0,5")
	b.has("#answer", "^Not sent: write the quantity")
	b.enter("#quantity", "-5")
	b.has("#answer", "^Not sent: the quantity must be above 0, without a minus sign")

	// Lists that are refused leave the others, and what they had themselves.
	b.eval(`{ const real = fetch; window.fetch = (url, request) => /fills|status=all/.test(url)
		? Promise.resolve(new Response('{"message":"not now"}', {status: 400})) : real(url, request); 0 }`)
	sell()
	b.has("#order-rows", "90 at 20.00")
	b.has("#unread", "cannot be read: not now")
	b.has("#fill-rows", "^Bought 30 XYZ2")

	if _, errs, status := run(t, "", "admin", "key", "remove", key.Key, "--dir", dir); status != 0 {
		t.Fatal(errs)
	}
	b.has("#login-result", "no longer accepted")
	b.until("document.querySelector('#ticket').hidden && !document.querySelector('#order-rows tr')")
	b.until("sessionStorage.length === 0 && document.querySelector('#firm').textContent === ''")
	for _, fault := range b.faults {
		t.Errorf("the page has a fault: %s", fault)
	}
}
