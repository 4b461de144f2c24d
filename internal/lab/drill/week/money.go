package week

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/wait"
)

// All firms pay fees. One trades on credit in the fixed plan (credit.go), and the others have
// funds. Each day a cashier moves money, and an operator cancels a trade. At the end the cluster is
// restored from a backup, and the ledger must explain every balance.

// house is the participant that gets the fees.
const house = "HOUSE"

// The rates in millionths. The first firm gets a rebate in place of the maker's fee.
const makerFee, takerFee, rebate = 1000, 2500, -200

// mistaken is the instrument whose trades an operator cancels. Only the ledger's check sees it.
var mistaken = instrument{"OOPS", 100, 1, 33_3300}

// movement is a deposit, a withdrawal or a transfer. An empty firm is the world outside.
type movement struct {
	from, to, currency string
	amount             int64 // in 1/10,000
}

// configureMoney gives the venue its fees, and requires cover.
func configureMoney(c *config.Config) {
	perCent := func(rate float64) string { return fmt.Sprint(rate/1e4, "%") }
	c.Funds.RequireCover, c.Participants = true, append(slices.Clone(c.Participants), house)
	c.Instruments = append(c.Instruments, config.NewInstrument(mistaken.symbol, price(mistaken.tick), mistaken.lot))
	for i := range c.Instruments {
		c.Instruments[i].MakerFee, c.Instruments[i].TakerFee, c.Instruments[i].FeesTo = perCent(makerFee),
			perCent(takerFee), house
	}
	c.ParticipantLimits = map[string]config.ParticipantLimits{firms[0]: {MakerFee: perCent(rebate)}}
}

// admin runs a command of an operator that is safe to repeat, until it succeeds.
func (w *week) admin(ctx context.Context, args ...string) (said []byte, err error) {
	patience := w.wait(ctx, "exchange admin "+args[0], func() bool {
		if said, err = w.operate(ctx, slices.Concat([]string{"admin"}, args,
			[]string{"-c", w.cluster.Config(1)})...); err != nil {
			wait.Sleep(ctx, surveyEvery)
		}
		return err == nil
	})
	return said, errors.Join(patience, err)
}

// move books a movement under an id of its own.
func (w *week) move(ctx context.Context, m movement) error {
	args := []string{"transfer", m.from, m.to}
	if m.from == "" {
		args = []string{"deposit", m.to}
	} else if m.to == "" {
		args = []string{"withdraw", m.from}
	}
	w.moved = append(w.moved, m)
	_, err := w.admin(ctx, append(args, m.currency, price(m.amount), "--id", fmt.Sprint("M", len(w.moved)))...)
	return err
}

// awaitFees waits until the cluster has taken the fees from its files.
func (w *week) awaitFees(ctx context.Context) error {
	return w.wait(ctx, "the fees", func() bool {
		said, _ := w.admin(ctx, "instrument", "list")
		return bytes.Count(said, []byte(house)) > len(instruments())
	})
}

// fundFirms gives each firm credit, or more than its clients can spend in the week.
func (w *week) fundFirms(ctx context.Context) (err error) {
	if err := w.awaitFees(ctx); err != nil {
		return err
	}
	for _, firm := range firms {
		if firm == debtor {
			_, granted := w.admin(ctx, "participant", "change", firm, "--without-cover")
			err = errors.Join(err, granted)
			continue
		}
		err = errors.Join(err, w.move(ctx, movement{to: firm, currency: w.currency, amount: 1e12 * 1e4}))
		for _, in := range append(instruments(), mistaken) {
			err = errors.Join(err, w.move(ctx, movement{to: firm, currency: in.symbol, amount: 1e10 * 1e4}))
		}
	}
	return err
}

// moveMoney has two firms make a trade that is cancelled or corrected, books two movements,
// and settles the debts.
func (w *week) moveMoney(ctx context.Context) error {
	if err := w.tradeMistaken(ctx, w.traders[0], w.traders[1]); err != nil {
		return err
	}
	var last struct{ Trades []struct{ Match uint64 } }
	said, err := w.admin(ctx, "trade", "list", "--symbol", mistaken.symbol, "--json")
	if err = errors.Join(err, json.Unmarshal(said, &last)); err != nil || len(last.Trades) != 1 {
		return fmt.Errorf("the day's trade in %s: %w; the list is %s", mistaken.symbol, err, said)
	}
	mend := []string{"trade", "cancel", fmt.Sprint(last.Trades[0].Match)}
	if w.today%2 == 1 {
		mend = append(mend, "--qty", "3", "--yes")
		mend[1] = "correct"
	}
	_, err = w.admin(ctx, mend...)
	return errors.Join(err, w.move(ctx, movement{firms[w.today%2], debtor, w.currency, 1234_5600}),
		w.move(ctx, movement{from: firms[w.today%2], currency: busy[0].symbol, amount: 10 * 1e4}),
		w.settleCredit(ctx))
}

// tradeMistaken makes one trade in the instrument that only the ledger's check sees.
func (w *week) tradeMistaken(ctx context.Context, seller, buyer *trader) error {
	o := order{symbol: mistaken.symbol, side: sell, timeInForce: forDay, quantity: 7, price: mistaken.mid}
	seller.send(o)
	if err := seller.answered(ctx); err != nil {
		return err
	}
	o.side = buy
	buyer.send(o)
	return buyer.answered(ctx)
}

// withoutMistaken takes the trades that were cancelled, and their orders, out of the facts.
func (f *facts) withoutMistaken() {
	f.orders = slices.DeleteFunc(f.orders, func(o *order) bool { return o.symbol == mistaken.symbol })
	for i := range f.views {
		f.views[i].reports = slices.DeleteFunc(f.views[i].reports,
			func(r report) bool { return r.symbol == mistaken.symbol })
	}
	for i := range f.feed {
		all := len(f.feed[i].trades)
		f.feed[i].trades = slices.DeleteFunc(f.feed[i].trades,
			func(t trade) bool { return t.symbol == mistaken.symbol })
		f.feed[i].busted = nil
		f.feed[i].irregular = 0
		f.counted -= uint64(all - len(f.feed[i].trades))
	}
	for i := range f.exports {
		f.exports[i].busted = nil
		f.exports[i].rows = slices.DeleteFunc(f.exports[i].rows,
			func(r row) bool { return r.symbol == mistaken.symbol })
	}
}

// restore stops all replicas, and lets them continue from a backup of the first one.
func (w *week) restore(ctx context.Context) error {
	if err := w.everybody(ctx, func(t *trader,
		_ context.Context) error {
		t.line.disconnect()
		return nil
	}); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "week-backup-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var all []int
	for _, m := range w.cluster.Members() {
		all = append(all, m.ID)
	}
	if err := w.stop(all...); err != nil {
		return err
	}
	backup := filepath.Join(dir, "backup")
	if _, err := w.operate(ctx, "backup", "-c", w.cluster.Config(1), "-o", backup); err != nil {
		return err
	}
	for _, id := range all {
		if err := os.RemoveAll(w.cluster.Journal(id)); err != nil {
			return err
		}
		if _, err := w.operate(ctx, "restore", backup, "-c", w.cluster.Config(id)); err != nil {
			return err
		}
	}
	for _, id := range all {
		err = errors.Join(err, w.cluster.Restart(id))
	}
	if err == nil {
		_, err = w.whole(ctx)
	}
	if err == nil { // The restored market is halted.
		_, err = w.admin(ctx, "resume")
	}
	return err
}

// audit restores the cluster, books one more withdrawal, and checks the ledger.
func (w *week) audit(ctx context.Context) ([]Finding, error) {
	if err := w.restore(ctx); err != nil {
		return nil, err
	}
	if err := w.move(ctx, movement{from: house, currency: w.currency, amount: 1}); err != nil {
		return nil, err
	}
	b, err := w.openBooks(ctx)
	if err != nil {
		return nil, err
	}
	for command, rows := range map[string]*[]csvRow{"trades": &b.trades, "ledger": &b.ledger} {
		*rows, err = w.table(ctx, command)
		if err != nil {
			return nil, err
		}
	}
	paged, err := w.checkPages(ctx, &b)
	if err != nil {
		return nil, err
	}
	var findings []Finding
	for _, text := range append(b.judge(), paged...) {
		findings = append(findings, Finding{checkLedger, text})
	}
	return findings, nil
}

// openBooks returns books with the movements and the present balances, but without the exports.
func (w *week) openBooks(ctx context.Context) (books, error) {
	var shown admin.Balances
	said, err := w.admin(ctx, "balances", "--json")
	err = errors.Join(err, json.Unmarshal(said, &shown))
	b := books{currency: w.currency, moved: w.moved, shown: map[account]int64{}}
	for _, s := range shown.Balances {
		b.shown[account{s.Participant, s.Currency}] = amount(s.Balance)
	}
	return b, err
}

// table has a command export all days from the records of all replicas. One alone may have a gap:
// if it starts last after the restore, it takes the state of another one.
func (w *week) table(ctx context.Context, command string) ([]csvRow, error) {
	args := []string{command, "-c", w.cluster.Config(1)}
	for id := 2; id <= w.o.Cluster.Replicas; id++ {
		args = append(args, "--dir", w.cluster.Journal(id))
	}
	return w.exportAll(ctx, args...)
}

// exportAll has a command export all days.
func (w *week) exportAll(ctx context.Context, args ...string) (rows []csvRow, _ error) {
	text, err := w.operate(ctx, append(args, "--day", "all", "--format", "csv", "--full-speed")...)
	if err != nil {
		return nil, err
	}
	records, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	for i := 1; i < len(records); i++ {
		row := csvRow{}
		for k, name := range records[0] {
			row[name] = records[i][k]
		}
		rows = append(rows, row)
	}
	return rows, err
}

// amount reads a decimal with a sign, in 1/10,000. A malformed one gives a number that the judge
// finds.
func amount(text string) int64 {
	whole, fraction, _ := strings.Cut(text, ".")
	n, _ := strconv.ParseInt(whole+fraction+strings.Repeat("0", max(4-len(fraction), 0)), 10, 64)
	return n
}
