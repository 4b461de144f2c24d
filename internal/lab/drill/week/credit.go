package week

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"exchange/internal/wait"
)

// debtor is the firm that trades on credit in the fixed plan. The third client is one of its own.
var debtor = firms[2]

// settleCredit has the debtor sell short, and then try to withdraw what it has. On every second day
// it pays its debts, and withdraws the rest. So the other days end with debts, as the week does.
func (w *week) settleCredit(ctx context.Context) error {
	if err := w.tradeMistaken(ctx, w.traders[2], w.traders[0]); err != nil {
		return err
	}
	has, err := w.balancesOfDebtor(ctx)
	if err != nil {
		return err
	}
	if has[mistaken.symbol] >= 0 {
		w.incident(checkLedger, "%s has sold %s on credit, but has no debt", debtor, mistaken.symbol)
	}
	var payments, withdrawals []movement
	for _, currency := range slices.Sorted(maps.Keys(has)) {
		if has[currency] < 0 {
			payments = append(payments, movement{to: debtor, currency: currency, amount: -has[currency]})
		} else {
			withdrawals = append(withdrawals, movement{from: debtor, currency: currency, amount: has[currency]})
		}
	}
	for _, m := range withdrawals {
		err = errors.Join(err, w.tryAsDebtor(ctx, m))
	}
	if err != nil || w.today%2 == 0 {
		return err
	}
	for _, m := range slices.Concat(payments, withdrawals) {
		err = errors.Join(err, w.move(ctx, m))
	}
	left, unread := w.balancesOfDebtor(ctx)
	if err = errors.Join(err, unread); err == nil && len(left) > 0 {
		w.incident(checkLedger, "%s has settled, but still has %v in 1/10,000", debtor, left)
	}
	return err
}

// balancesOfDebtor returns the debtor's balances that are not 0, by currency.
func (w *week) balancesOfDebtor(ctx context.Context) (map[string]int64, error) {
	b, err := w.openBooks(ctx)
	has := map[string]int64{}
	for a, amount := range b.shown {
		if a.firm == debtor {
			has[a.currency] = amount
		}
	}
	return has, err
}

// tryAsDebtor asks for a withdrawal that the exchange must refuse because of a debt.
func (w *week) tryAsDebtor(ctx context.Context, m movement) error {
	id := fmt.Sprint("owing-", w.today, "-", m.currency)
	return w.wait(ctx, "the answer to a debtor's withdrawal", func() bool {
		_, err := w.operate(ctx, "admin", "withdraw", m.from, m.currency, price(m.amount), "--id", id,
			"-c", w.cluster.Config(1))
		if err == nil {
			w.incident(checkLedger, "%s has a debt, but has withdrawn %s %s", m.from, price(m.amount), m.currency)
			w.moved = append(w.moved, m)
			return true
		}
		if strings.Contains(err.Error(), m.from+" owes ") {
			return true
		}
		wait.Sleep(ctx, surveyEvery)
		return false
	})
}
