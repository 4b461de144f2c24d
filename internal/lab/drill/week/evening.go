package week

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"exchange/internal/wait"
)

// retryEvery is the pause before a view that has refused is asked again.
const retryEvery = 500 * time.Millisecond

// available reads a view, and reports whether it has answered. A view may refuse while its replica
// repairs something. After the last day it has to answer, so the drill then waits for it.
func (l *life) available(ctx context.Context, check, view string, read func() error) bool {
	err := read()
	for err != nil && time.Now().Before(l.repairedBy) && ctx.Err() == nil {
		wait.Sleep(ctx, retryEvery)
		err = read()
	}
	if err != nil && !l.repairedBy.IsZero() {
		l.incident(check, "%s still refuses at the end of the week: %v", view, err)
	}
	return err == nil
}

// evening compares all views of the week so far, while nobody trades.
func (l *life) evening(ctx context.Context) error {
	l.beginStep("compare all views")
	if l.venue.archives {
		l.moveDays(ctx)
	}
	f, err := l.gather(ctx)
	if err != nil {
		return err
	}
	l.compared, f.busted = f, l.office.busted
	f.overREST, err = l.openOverREST(ctx)
	if err != nil {
		return err
	}
	if l.today == drawnDays {
		l.repairedBy = time.Now().Add(l.o.Patience)
	}
	for _, id := range l.running() {
		l.compareBooks(ctx, id, f)
	}
	b, err := l.compareRecords(ctx, f)
	if err != nil {
		return err
	}
	for _, finding := range f.verdict() {
		l.incident(finding.Check, "%s", finding.Text)
	}
	l.compareLists(ctx, b)
	l.compareAccounts(ctx, b)
	l.judgeLogins(ctx)
	return cmp.Or(l.compareBridge(ctx, b), l.mount(), l.cancelAccount(ctx))
}

// compareRecords judges each replica's exports of the ledger and the audit log, and adds that of
// the trades to the facts. It returns the books of replica 1, whose disk the plan never harms.
func (l *life) compareRecords(ctx context.Context, f *facts) (first books, _ error) {
	b, err := l.openBooks(ctx)
	if err != nil {
		return first, err
	}
	for _, id := range l.running() {
		var audit []csvRow
		read := func() error {
			var errs [3]error
			var exports sync.WaitGroup
			file := l.cluster.Config(id)
			exports.Go(func() { b.trades, errs[0] = l.exportAll(ctx, "trades", "-c", file) })
			exports.Go(func() { b.ledger, errs[1] = l.exportAll(ctx, "ledger", "-c", file) })
			exports.Go(func() { audit, errs[2] = l.exportAll(ctx, "ledger", "--audit-log", "-c", file) })
			exports.Wait()
			return cmp.Or(errs[:]...)
		}
		view := fmt.Sprint("the export of replica ", id)
		if id == 1 {
			if timeout := l.wait(ctx, view, func() bool {
				err = read()
				return err == nil
			}); timeout != nil {
				return first, fmt.Errorf("%w: %w", timeout, err)
			}
			first = b
		} else if !l.available(ctx, checkExport, view, read) || !l.agree(checkExport, view, b.rows(), "that of replica 1", first.rows()) {
			continue
		}
		f.exports = append(f.exports, exportOf(id, b.trades))
		for _, text := range b.judge() {
			l.incident(checkLedger, "replica %d: %s", id, text)
		}
		for _, text := range l.office.judgeAudit(audit) {
			l.incident(checkAudit, "the audit log of replica %d %s", id, text)
		}
	}
	return first, nil
}

// rows describes each trade and each change of a balance in a line.
func (b *books) rows() (lines []string) {
	for _, t := range b.trades {
		lines = append(lines, fmt.Sprintf("%s %s of %s: %s buys %s %s at %s from %s", t["event"], t["trade_id"],
			t["feed_session"], t["buy_participant"], t["quantity"], t["symbol"], t["price"], t["sell_participant"]))
	}
	for _, r := range b.ledger {
		if r["kind"] != "opening" {
			lines = append(lines, fmt.Sprintf("%s %s: %s gets %s %s", r["kind"], r["id"], r["participant"], r["amount"], r["currency"]))
		}
	}
	return lines
}
