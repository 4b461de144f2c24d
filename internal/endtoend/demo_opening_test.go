//go:build long

package endtoend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/testnet"

	"github.com/fasthttp/websocket"
)

// soupLogin sends a SoupBinTCP login, and returns the type and the payload of the answer.
func soupLogin(address, username, password, session string, number int) (string, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	fmt.Fprintf(conn, "\x00\x2fL%-6s%-10s%10s%20d", username, password, session, number)
	var length [2]byte
	_, err = io.ReadFull(conn, length[:])
	packet := make([]byte, length[1])
	if err == nil {
		_, err = io.ReadFull(conn, packet)
	}
	return string(packet), err
}

// The last step of the opening reads a pipe, so the test decides when the market is whole.
func TestClientsWaitUntilTheMarketIsWhole(t *testing.T) {
	c := newCourse(t)
	pipe := filepath.Join(filepath.Dir(c.path), "more.csv")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	c.launch(classHead + "[[firms]]\nname = 'BOT'\ncount = 2\nfunds = { USD = 1000 }\n[[flows]]\nsymbol = 'ABC'\n" +
		"[[actions]]\nat = '0s'\nadmin = 'instrument import more.csv'\n")
	lastStep, err := os.OpenFile(pipe, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer lastStep.Close()
	c.file, err = cluster.ReadFile(c.dir)
	if err != nil {
		t.Fatal(err)
	}
	at := c.file.Replicas[0]
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer c.stop()
	defer cancel()
	var letIn atomic.Int32
	for i, addresses := range [][2]string{{at.FIX, at.OUCH}, {at.FIXRing, at.OUCHRing}} {
		o := client.Options{Credentials: client.Credentials(c.file.FIXSessions[i]), Addresses: addresses[:1],
			AdoptNumbers: true}
		o.OnUp = counter(&letIn)
		overFIX := client.New(o)
		o.Addresses, o.OnUp = addresses[1:], counter(&letIn)
		overOUCH := client.NewOUCH(o)
		clients.Go(func() { overFIX.Run(ctx) })
		clients.Go(func() { overOUCH.Run(ctx) })
	}
	for _, address := range []string{at.ITCH, at.Glimpse} {
		clients.Go(func() {
			if answer, _ := soupLogin(address, "", "", "", 1); strings.HasPrefix(answer, "A") {
				letIn.Add(1)
			}
		})
	}
	var requests sync.WaitGroup
	for _, path := range []string{"/accounts", "/products/ABC-USD/book", "/ws", "/readyz"} {
		requests.Go(func() {
			answer, body := request(t, "GET", "http://"+at.HTTP+path, nil)
			if answer.StatusCode != http.StatusServiceUnavailable {
				t.Errorf("%s before the opening: %s %s", path, answer.Status, body)
			}
		})
	}
	requests.Wait()
	if letIn.Load() != 0 {
		t.Errorf("%d clients are in before the opening", letIn.Load())
	}
	fmt.Fprint(lastStep, "symbol,tick\nDEF,0.01\n")
	lastStep.Close()
	if got := c.dollars(rest.KeyOf(c.file.APIKeys[0])); got != "1000" {
		t.Errorf("the first answer to a key has %q USD", got)
	}
	testnet.Until(t, func() bool { return letIn.Load() == 6 }, "all six clients get in")
}

// counter returns a callback that counts its first call.
func counter(count *atomic.Int32) func(string) {
	once := sync.OnceFunc(func() { count.Add(1) })
	return func(string) { once() }
}

// firstAnswer sends a subscription, and returns the first message.
func firstAnswer(t *testing.T, address string, subscription map[string]any) string {
	t.Helper()
	conn, _, err := websocket.DefaultDialer.Dial("ws://"+address+"/ws", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	err = conn.WriteJSON(subscription)
	_, message, readErr := conn.ReadMessage()
	if err = errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	return string(message)
}

// logOn logs a FIX session on with a sequence number, and returns the refusal; empty: it is let in.
func logOn(t *testing.T, f *cluster.File, number uint64) (refusal string) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	session := client.New(client.Options{Credentials: client.Credentials(f.FIXSessions[0]),
		Addresses: []string{f.Replicas[0].FIX}, OnUp: func(string) { cancel() },
		OnRefused: func(_ string, err error) {
			refusal = err.Error()
			cancel()
		}})
	session.Do(func(i *fix.Initiator, _ int64) { i.SetNumbers(number, number) })
	session.Run(ctx)
	return refusal
}

func TestNoReaderResumesAcrossAReset(t *testing.T) {
	const class = classHead + "[[firms]]\nname = 'BOT'\nfunds = { USD = 1000 }\n"
	c := newCourse(t)
	c.begin(class)
	key, account := c.handout("BOT").key, c.file.OUCH[0]
	// position enters orders, and returns where a reader of the feed and of the channel user is.
	position := func() (session string, sequence uint64) {
		for range 3 {
			c.trade("BOT", "buy", "1", "1.00")
		}
		answer, err := soupLogin(c.file.Replicas[0].ITCH, "", "", "", 1)
		var message struct{ Sequence uint64 }
		err = errors.Join(err, json.Unmarshal([]byte(userMessages(t, key, c.file.Replicas[0].HTTP, 0, 1)[0]), &message))
		if err != nil {
			t.Fatal(err)
		}
		return answer[1:11], message.Sequence
	}
	resumes := func(session string, sequence uint64, want bool) {
		t.Helper()
		at := c.file.Replicas[0]
		itch, _ := soupLogin(at.ITCH, "", "", session, 2)
		ouch, _ := soupLogin(at.OUCH, account.Username, account.Password, session, 1)
		full := firstAnswer(t, at.HTTP, map[string]any{"type": "subscribe", "product_ids": []string{"ABC-USD"},
			"channels": []string{"full"}, "from_sequence": 1, "session": session})
		user := firstAnswer(t, at.HTTP, key.Subscription(time.Now(), &sequence))
		for _, answer := range []string{itch, ouch, full, user} {
			accepted := strings.HasPrefix(answer, "A") || strings.Contains(answer, `"subscriptions"`)
			refused := answer == "JS" || strings.Contains(answer, "other_session") ||
				strings.Contains(answer, "too_old")
			if accepted != want || refused == want {
				t.Errorf("a resume of %s at %d gets %q", session, sequence, answer)
			}
		}
	}
	session, sequence := position()
	if session != "DAY0000001" || sequence != 1 {
		t.Errorf("the first market has the session %s and the sequence %d", session, sequence)
	}
	for range 2 {
		c.reset()
		newSession, newSequence := position()
		resumes(session, sequence, false)
		old, first := logOn(t, c.file, 7), logOn(t, c.file, 1)
		if !strings.Contains(old, book.NumbersWereReset) || first != "" {
			t.Errorf("FIX answers an old sequence number with %q, and 1 with %q", old, first)
		}
		session, sequence = newSession, newSequence
	}
	answer := firstAnswer(t, c.file.Replicas[0].HTTP, map[string]any{"type": "subscribe",
		"product_ids": []string{"ABC-USD"}, "channels": []string{"full"}, "from_sequence": 1})
	if !strings.Contains(answer, "other_session") {
		t.Errorf("a resume without a session gets %s", answer)
	}
	c.begin(class) // the next lesson is the same market
	resumes(session, sequence, true)
	c.lists("new-day --id second", session[:6]+"0002")
}
