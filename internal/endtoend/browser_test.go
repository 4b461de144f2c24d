//go:build long

package endtoend

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// browser is a Chromium without a window, driven over two pipes by its DevTools protocol: JSON
// messages, each ended by a zero byte.
type browser struct {
	t       *testing.T
	in      io.Writer
	out     *bufio.Reader
	session string // of the page
	said    string // file with what the browser wrote to standard error
	next    int
	width   int         // of the screen, after resize
	tooLong *time.Timer // ends a browser that does not answer
	faults  []string    // exceptions in the page, and what its Content-Security-Policy refused
}

// browserPatience bounds the wait for one answer.
const browserPatience = 3 * time.Minute

// needChromium returns the browser's program.
func needChromium(t *testing.T) string {
	t.Helper()
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		const why = "NOT RUN: there is no chromium on PATH, so no browser has shown the page"
		if os.Getenv("CI") != "" && os.Geteuid() == 0 { // root installs it
			t.Fatal(why)
		}
		t.Skip(why)
	}
	return chromium
}

// openPage starts the browser with a page; it is closed at the end of the test.
func openPage(t *testing.T, program, url string) *browser {
	t.Helper()
	profile, err := os.MkdirTemp("", "exchange-browser-")
	if err != nil {
		t.Fatal(err)
	}
	flags := []string{
		"--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--remote-debugging-pipe", "--user-data-dir=" + profile,
	}
	if os.Getuid() == 0 {
		flags = append(flags, "--no-sandbox")
	}
	theirIn, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	out, theirOut, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(program, append(flags, "about:blank")...)
	c.ExtraFiles = []*os.File{theirIn, theirOut} // descriptors 3 and 4
	said, err := os.Create(filepath.Join(profile, "said"))
	if err != nil {
		t.Fatal(err)
	}
	defer said.Close()
	c.Stderr = said
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	theirIn.Close()
	theirOut.Close()
	tooLong := time.AfterFunc(browserPatience, func() { c.Process.Kill() }) // every read ends then
	b := &browser{t: t, in: in, out: bufio.NewReader(out), said: said.Name(), tooLong: tooLong}
	t.Cleanup(func() {
		b.session = ""
		b.call("Browser.close", nil, nil)
		in.Close()
		_, _ = io.Copy(io.Discard, out) // until its last process has ended
		_ = c.Wait()
		tooLong.Stop()
		out.Close()
		if err := os.RemoveAll(profile); err != nil {
			t.Error(err)
		}
	})
	var target struct{ TargetID, SessionID string }
	b.call("Target.createTarget", map[string]any{"url": "about:blank"}, &target)
	b.call("Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}, &target)
	b.session = target.SessionID
	b.call("Runtime.enable", nil, nil)
	b.call("Log.enable", nil, nil)
	b.call("Page.navigate", map[string]any{"url": url}, nil)
	return b
}

// call sends a command and waits for its answer.
func (b *browser) call(method string, params, into any) {
	b.t.Helper()
	b.tooLong.Reset(browserPatience)
	b.next++
	request := map[string]any{"id": b.next, "method": method}
	if params != nil {
		request["params"] = params
	}
	if b.session != "" {
		request["sessionId"] = b.session
	}
	text, err := json.Marshal(request)
	if err == nil {
		_, err = b.in.Write(append(text, 0))
	}
	for err == nil {
		if text, err = b.out.ReadBytes(0); err != nil {
			break
		}
		var m struct {
			ID             int
			Method         string
			Params, Result json.RawMessage
			Error          *struct{ Message string }
		}
		if err = json.Unmarshal(text[:len(text)-1], &m); err != nil {
			break
		}
		if m.Method == "Runtime.exceptionThrown" || m.Method == "Log.entryAdded" && strings.Contains(string(m.Params), "Content Security Policy") {
			b.faults = append(b.faults, string(m.Params))
		}
		if m.ID != b.next {
			continue
		}
		if m.Error != nil {
			if method == "Runtime.evaluate" && strings.Contains(m.Error.Message, "navigated") { // the page has reloaded
				b.call(method, params, into)
				return
			}
			b.t.Fatalf("%s: %s", method, m.Error.Message)
		}
		if into != nil {
			err = json.Unmarshal(m.Result, into)
		}
		if err == nil {
			return
		}
	}
	said, _ := os.ReadFile(b.said)
	b.t.Fatalf("%s: %v: the browser has ended, or did not answer in time; it said:\n%s", method, err, said)
}

// eval gives the value of a JavaScript expression in the page, as text.
func (b *browser) eval(expression string) string {
	b.t.Helper()
	var answer struct {
		Result           struct{ Value any }
		ExceptionDetails json.RawMessage
	}
	b.call("Runtime.evaluate", map[string]any{"expression": expression, "awaitPromise": true, "returnByValue": true}, &answer)
	if answer.ExceptionDetails != nil {
		b.t.Fatalf("%s: %s", expression, answer.ExceptionDetails)
	}
	return fmt.Sprint(answer.Result.Value)
}

// until waits until the expression is true.
func (b *browser) until(expression string) {
	b.t.Helper()
	for end := time.Now().Add(time.Minute); b.eval(expression) != "true"; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			b.t.Fatalf("this does not become true: %s\nthe page:\n%s", expression, b.eval("document.body.innerText"))
		}
	}
}

// enter replaces the text of a field and presses the Enter key there, as a person does. A busy
// host may lose its majority for a moment, and the page then sends no order. Like that person,
// enter waits for the end of the outage, and presses the key again.
func (b *browser) enter(field, text string) {
	b.t.Helper()
	b.eval(fmt.Sprintf("(field => { field.focus(); field.select() })(document.querySelector(%q))", field))
	b.call("Input.insertText", map[string]any{"text": text}, nil)
	for {
		b.eval(`window.unsent = false; document.querySelector('#ticket-form')?.addEventListener('submit', () => {
			unsent = /^Not sent.*: (trading has stopped|no replica answers)/.test(document.querySelector('#answer').textContent)
		}, {once: true})`)
		b.press()
		if b.eval("window.unsent") != "true" {
			return
		}
		b.until("!document.body.classList.contains('outdated')")
	}
}

// press presses the Enter key.
func (b *browser) press() {
	b.t.Helper()
	for _, kind := range []string{"keyDown", "keyUp"} {
		key := map[string]any{"type": kind, "key": "Enter", "code": "Enter", "windowsVirtualKeyCode": 13}
		if kind == "keyDown" {
			key["text"] = "\r"
		}
		b.call("Input.dispatchKeyEvent", key, nil)
	}
}
