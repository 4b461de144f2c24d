package week

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"exchange/marketdata/glimpse"
	"exchange/ouch/soupbin"

	"github.com/fasthttp/websocket"
)

// watcher has the messages of the WebSocket channel full, for one day of the watched instrument.
type watcher struct {
	session  string
	messages []string
	trades   []string
}

// watched has no auctions, so the channel has each of its trades.
var watched = busy[0].symbol

// webBook is a book as REST has it.
type webBook struct {
	Sequence   int
	Bids, Asks [][]any
}

func (l *life) askBook(ctx context.Context, replica int) (b webBook, _ error) {
	said, _, err := l.call(ctx, l.publicPort(replica), http.MethodGet, "/products/"+watched+"-"+l.currency+"/book?level=3", nil, nil)
	err = cmp.Or(err, json.Unmarshal(said, &b))
	return b, err
}

// watch resumes at a replica, and reads up to the present sequence number of its book.
func (l *life) watch(ctx context.Context, replica int, w *watcher) error {
	book, err := l.askBook(ctx, replica)
	if err != nil {
		return err
	}
	dialer := websocket.Dialer{TLSClientConfig: l.clientTLS}
	conn, _, err := dialer.DialContext(ctx, "wss://"+l.member(replica).HTTPTLS+"/ws", nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(l.o.Patience))
	err = conn.WriteJSON(map[string]any{"type": "subscribe", "channels": []string{"full"},
		"product_ids": []string{watched + "-" + l.currency}, "from_sequence": len(w.messages), "session": w.session})
	for err == nil && len(w.messages) < book.Sequence {
		var text []byte
		var m struct {
			item
			Type string
		}
		_, text, err = conn.ReadMessage()
		err = cmp.Or(err, json.Unmarshal(text, &m))
		switch m.Type {
		case "error":
			return errors.New(string(text))
		case "", "subscriptions":
			continue
		case "match":
			w.trades = append(w.trades, fmt.Sprint(m.Trade, " ", trade{0, watched, shares(m.Size), units(m.Price)}))
		}
		w.messages = append(w.messages, string(text))
	}
	return err
}

// resumeWatcher lets the subscriber continue at another replica after each step. If that replica
// refuses, a later one sends the messages.
func (l *life) resumeWatcher(ctx context.Context) {
	if session := l.days[l.today].session; session != l.watcher.session {
		l.watcher = watcher{session: session}
		return // A replica's book may still be that of yesterday.
	}
	ids := l.running()
	_ = l.watch(ctx, ids[len(l.report.Steps)%len(ids)], &l.watcher)
}

// compareBooks compares a replica's market data with the feed.
func (l *life) compareBooks(ctx context.Context, replica int, f *facts) {
	today := f.feed[l.today]
	l.catchesUp(ctx, fmt.Sprint("GLIMPSE at replica ", replica), levels(f.book), func() ([]string, error) {
		book, err := l.snapshot(replica)
		return levels(book), err
	})
	want := maps.Clone(f.book)
	maps.DeleteFunc(want, func(at level, _ int64) bool { return at.symbol != watched })
	l.catchesUp(ctx, fmt.Sprint("the book over REST at replica ", replica), levels(want), func() ([]string, error) {
		web, err := l.askBook(ctx, replica)
		book := map[level]int64{}
		for side, orders := range map[byte][][]any{buy: web.Bids, sell: web.Asks} {
			for _, o := range orders {
				book[level{watched, side, units(fmt.Sprint(o[0]))}] += shares(fmt.Sprint(o[1]))
			}
		}
		return levels(book), err
	})
	var trades []string
	for _, t := range today.trades {
		if t.symbol == watched {
			trades = append(trades, fmt.Sprint(t.match, " ", t))
		}
	}
	whole, view := watcher{session: l.watcher.session}, fmt.Sprint("WebSocket at replica ", replica)
	l.catchesUp(ctx, view, trades, func() ([]string, error) {
		err := cmp.Or(l.watch(ctx, replica, &whole), l.watch(ctx, replica, &l.watcher))
		return whole.trades, err
	})
	same := l.agree(checkResumed, "the subscriber that resumed", l.watcher.messages, view, whole.messages)
	if same && !slices.Equal(l.watcher.messages, whole.messages) {
		l.incident(checkResumed, "the subscriber that resumed and %s have different sequences", view)
	}
}

// catchesUp waits until a view has the items of the feed. Market data may lag behind its replica.
func (l *life) catchesUp(ctx context.Context, view string, want []string, read func() ([]string, error)) {
	var text string
	if l.wait(ctx, view, func() bool {
		has, err := read()
		text = difference(view, has, "the feed", want)
		if err != nil {
			text = fmt.Sprintf("%s refuses: %v", view, err)
		}
		return text == ""
	}) != nil {
		l.incident(checkBooks, "%s", text)
	}
}

func levels(book map[level]int64) (lines []string) {
	for at, open := range book {
		lines = append(lines, fmt.Sprintf("%ss of %d %s at %s", role(at.side), open, at.symbol, price(at.price)))
	}
	slices.Sort(lines)
	return lines
}

// snapshot returns the book that a replica sends over GLIMPSE.
func (l *life) snapshot(replica int) (map[level]int64, error) {
	var stream soupbin.Client
	var in []byte
	var messages [][]byte
	now := time.Now().UnixNano()
	if !l.converse(l.member(replica).GlimpseTLS, stream.Login(nil, "drill", "", now), l.o.Patience, func(b []byte) bool {
		for in = append(in, b...); ; {
			e, used, err := stream.Receive(in, now)
			if err != nil || used == 0 {
				return false
			}
			in = in[used:]
			if e.Kind != soupbin.SequencedData {
				continue
			}
			if _, err := glimpse.ParseEnd(e.Message); err == nil {
				return true
			}
			messages = append(messages, bytes.Clone(e.Message))
		}
	}) {
		return nil, errors.New("the connection ended before the snapshot did")
	}
	_, book := l.feed.replayMessages("GLIMPSE", messages)
	return book, nil
}
