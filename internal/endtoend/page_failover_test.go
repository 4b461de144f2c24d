//go:build long

package endtoend

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"exchange/internal/cluster"
)

const onScreen = "(box => box.height > 0 && box.top >= 0 && box.bottom <= innerHeight)" +
	"(document.querySelector('%s').getBoundingClientRect())"

// killLeader presses the demo's button, and returns the killed replica and what the page says. The
// demo refuses while a replica does not vote.
func (b *browser) killLeader() (replica, said string) {
	b.t.Helper()
	const result = "document.querySelector('#leader-result').textContent"
	for end := time.Now().Add(time.Minute); time.Now().Before(end); {
		b.until("[...document.querySelectorAll('#replica-rows tr')].every(row => /leader|follower/.test(row.innerText))")
		b.eval("document.querySelector('#kill').focus()")
		b.press()
		b.until("!document.querySelector('#kill').disabled")
		said = b.eval(result)
		if killed := regexp.MustCompile(`^Replica (\d) was killed; replica \d took over`).FindStringSubmatch(said); killed != nil {
			return killed[1], said
		}
	}
	b.t.Fatalf("the leader was not killed: %s", said)
	return "", ""
}

// breaksNoWord checks that no word in a table's cell stands on two lines.
func (b *browser) breaksNoWord() {
	b.t.Helper()
	broken := b.eval(`[...document.querySelectorAll('td, th')].flatMap(cell => {
		const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT), found = [];
		while (texts.nextNode()) for (const word of texts.currentNode.data.matchAll(/\b[A-Za-z]{2,16}\b/g)) {
			const range = new Range();
			range.setStart(texts.currentNode, word.index);
			range.setEnd(texts.currentNode, word.index + word[0].length);
			if (new Set([...range.getClientRects()].map(r => Math.round(r.top))).size > 1) found.push(word[0]);
		}
		return found }).join()`)
	if broken != "" {
		b.t.Errorf("at the width %d, a table breaks these words: %s", b.width, broken)
	}
}

// A visitor without orders does what the README says, while the sample traders trade.
func TestTheFirstClickShowsAFailover(t *testing.T) {
	chromium := needChromium(t)
	_, f := waitFor(t, launchDemo(t).dir, func(s cluster.Survey) bool { return s.Voters() == 3 && s.Leader != 0 })
	b := openPage(t, chromium, f.Page)
	b.until("document.querySelector('#trade-rows tr') !== null && document.querySelector('#bids td')?.textContent > ''")
	for _, width := range []int{phone, 800, 1100, desktop} {
		b.resize(width)
		for _, element := range []string{"#replica-rows", "#kill", "#operator"} {
			b.until(fmt.Sprintf(onScreen, element))
		}
	}
	// The demo restarts the replica, so the test notes each look of the table when it is drawn.
	b.eval(`window.dead = new Set(); new MutationObserver(() => {
		for (const head of document.querySelectorAll('#replica-rows th'))
			if (getComputedStyle(head).textDecorationLine === 'line-through') dead.add(head.textContent);
	}).observe(document.querySelector('#replica-rows'), {subtree: true, attributes: true})`)
	killed, said := b.killLeader()
	counts := regexp.MustCompile(`Failover time: \d+ ms\. All (\d+) open orders survived\. ` +
		`The new leader's books have (\d+) of them(?:; filled or cancelled since: (\d+))?`).FindStringSubmatch(said)
	if counts == nil || strings.Contains(said, "Your open orders") {
		t.Fatalf("the page says %q", said)
	}
	number := func(i int) int {
		n, _ := strconv.Atoi(counts[i])
		return n
	}
	if number(2) == 0 || number(1) != number(2)+number(3) {
		t.Errorf("the counts do not add up: %s", said)
	}
	b.until("dead.has('" + killed + "')")
	b.until("document.querySelector('#candles').ariaLabel.includes('with the marks Failover')")
	if answer, body := request(t, "GET", b.eval("document.querySelector('#operator').href"), nil); !strings.Contains(body, "<title>Operator") {
		t.Errorf("the link to the operator's page leads to %s %.200s", answer.Status, body)
	}
	for _, fault := range b.faults {
		t.Errorf("the page has a fault: %s", fault)
	}
}
