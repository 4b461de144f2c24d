package week

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"exchange/fix"
	"exchange/internal/cluster"
	"exchange/internal/remote"
	"exchange/internal/wait"
)

// gather returns the facts without the exports, while nobody trades.
func (w *week) gather(ctx context.Context) (*facts, error) {
	if err := w.everybody(ctx, (*trader).settle); err != nil {
		return nil, err
	}
	leader, err := w.whole(ctx)
	if err != nil {
		return nil, err
	}
	if err := w.awaitFeed(ctx, leader.FeedSession, leader.FeedNumber); err != nil {
		return nil, err
	}
	// With TLS between replicas, only the port admin gives the hashes of the state.
	operator := remote.NewClient()
	operator.LogIn("", "", w.operatorTLS)
	defer operator.HangUp()
	var survey cluster.Survey
	if err := w.wait(ctx, "all replicas to apply the week", func() bool {
		survey = operator.Look(remote.Addresses(w.cluster.Base()), false)
		return len(survey.Hashes) == w.o.Cluster.Replicas && survey.CommonIndex >= leader.Commands
	}); err != nil {
		return nil, err
	}
	if !survey.Agree || survey.FeedAlarm() {
		w.incident(checkReplicas, "the replicas' states or feeds differ after command %d", survey.CommonIndex)
	}
	f := &facts{days: w.days, counted: leader.Trades}
	for _, t := range w.traders {
		f.orders, f.views = append(f.orders, t.orders...), append(f.views, t.view())
	}
	for _, day := range w.days {
		var session feedSession
		session, f.book = w.feed.replay(day.session)
		f.feed = append(f.feed, session)
	}
	for id := 1; id <= w.o.Cluster.Replicas; id++ {
		for _, in := range instruments() {
			figures, err := w.askFigures(ctx, id, in.symbol)
			if err != nil {
				return nil, fmt.Errorf("REST of replica %d: %w", id, err)
			}
			f.figures = append(f.figures, figures)
		}
	}
	return f, nil
}

// collect returns all facts at the end of the fixed plan.
func (w *week) collect(ctx context.Context) (*facts, error) {
	f, err := w.gather(ctx)
	if err != nil {
		return nil, err
	}
	for id := 1; id <= w.o.Cluster.Replicas; id++ {
		if rows, err := w.exportAll(ctx, "trades", "-c", w.cluster.Config(id)); err != nil {
			w.incident(checkExport, "replica %d: %v", id, err)
		} else {
			f.exports = append(f.exports, exportOf(id, rows))
		}
	}
	f.incidents = w.incidentsSoFar()
	f.withoutMistaken()
	ofLedger, err := w.audit(ctx)
	f.incidents = append(f.incidents, ofLedger...)
	return f, cmp.Or(ctx.Err(), err)
}

// askFigures asks a replica what the web says of an instrument.
func (w *week) askFigures(ctx context.Context, replica int, symbol string) (figures, error) {
	var stats struct {
		Last   string `json:"last"`
		Volume string `json:"volume_30day"`
	}
	var candles [][6]float64
	var trades []struct{ Price, Size string }
	product := fmt.Sprintf("https://%s/products/%s-%s/", w.member(replica).HTTPTLS, symbol, w.currency)
	span := fmt.Sprintf("&start=%d&end=%d", w.begins(-1).Unix(), w.begins(len(w.days)).Unix())
	for path, into := range map[string]any{
		"stats": &stats, "candles?granularity=86400" + span: &candles, fmt.Sprint("trades?limit=", recentTrades): &trades,
	} {
		if err := w.get(ctx, product+path, into); err != nil {
			return figures{}, err
		}
	}
	f := figures{replica: replica, symbol: symbol, volume30Days: shares(stats.Volume), lastPrice: units(stats.Last)}
	for _, c := range candles {
		f.candleVolume += int64(c[5])
	}
	for _, t := range trades {
		f.recent = append(f.recent, trade{symbol: symbol, quantity: shares(t.Size), price: units(t.Price)})
	}
	return f, nil
}

// shares and units give zero for a malformed number, which the judge then finds.
func shares(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

func units(price string) int64 {
	n, _ := fix.ParsePrice(price)
	return n
}

// get reads a JSON answer. A replica that is not ready is asked again.
func (w *week) get(ctx context.Context, url string, into any) error {
	web := w.web(w.clientTLS)
	var status int
	var body []byte
	if err := w.wait(ctx, "an answer to "+url, func() bool {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		answer, err := web.Do(request)
		if err == nil {
			defer answer.Body.Close()
			status = answer.StatusCode
			body, err = io.ReadAll(answer.Body)
		}
		if err == nil && status != http.StatusServiceUnavailable {
			return true
		}
		wait.Sleep(ctx, 100*time.Millisecond)
		return false
	}); err != nil {
		return fmt.Errorf("%w (the last one: %d %s)", err, status, body)
	}
	if status != http.StatusOK {
		return fmt.Errorf("%s: %d %s", url, status, body)
	}
	return json.Unmarshal(body, into)
}

// operate runs the program as an operator does, and returns its standard output.
func (w *week) operate(ctx context.Context, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, w.o.Patience)
	defer cancel()
	var complaint bytes.Buffer
	command := exec.CommandContext(ctx, w.program, args...)
	command.Stderr = &complaint
	text, err := command.Output()
	if err != nil {
		err = fmt.Errorf("exchange %s: %w: %s", args[0], err, strings.Join(strings.Fields(complaint.String()), " "))
	}
	return text, err
}

// exportOf reads what `exchange trades` has written from a replica's records.
func exportOf(replica int, table []csvRow) export {
	e := export{replica: replica}
	for _, value := range table {
		match := uint64(shares(value["trade_id"]))
		if value["event"] == "cancel" {
			e.busted = append(e.busted, match)
			continue
		}
		side := func(prefix string) party {
			client, _, _ := strings.Cut(value[prefix+"session"], ">")
			return party{value[prefix+"participant"], client, uint64(shares(value[prefix+"order_id"])),
				value[prefix+"account"], value[prefix+"exec_id"]}
		}
		e.rows = append(e.rows, row{
			trade{match, value["symbol"], shares(value["quantity"]), units(value["price"])},
			value["feed_session"], side("buy_"), side("sell_"),
		})
	}
	return e
}
