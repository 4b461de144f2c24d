package week

import (
	"cmp"
	"context"
	"fmt"
	"strings"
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
	if l.today < drawnDays {
		return err == nil
	}
	deadline := time.Now().Add(l.o.Patience)
	for err != nil && !l.unrepaired && time.Now().Before(deadline) && ctx.Err() == nil {
		wait.Sleep(ctx, retryEvery)
		err = read()
	}
	if err != nil {
		l.unrepaired = true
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
	return cmp.Or(l.compareBridge(ctx, b), l.mount(), l.cancelAccount(ctx), l.judgeLogs())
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

// These columns must be equal in each replica's export and in the bridge's stream.
var (
	tradeColumns = strings.Fields(`event trade_id feed_session time symbol quantity price value aggressor corrects
		buy_participant buy_session buy_account buy_order_id buy_client_order_id buy_exec_id buy_fee
		sell_participant sell_session sell_account sell_order_id sell_client_order_id sell_exec_id sell_fee`)
	ledgerColumns = strings.Fields(`kind id feed_session time participant amount currency balance reference
		symbol order_id counterparty`)
)

func (r csvRow) line(columns []string) string {
	values := make([]string, len(columns))
	for i, name := range columns {
		values[i] = r[name]
	}
	return strings.Join(values, ",")
}

// rows describes each trade and each change of a balance in a line.
func (b *books) rows() (lines []string) {
	for _, t := range b.trades {
		lines = append(lines, t.line(tradeColumns))
	}
	for _, r := range b.ledger {
		if r["kind"] != "opening" {
			lines = append(lines, r.line(ledgerColumns))
		}
	}
	return lines
}
