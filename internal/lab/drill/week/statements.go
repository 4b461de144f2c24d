package week

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/ledger"
	"exchange/internal/wait"
)

// checkPages rebuilds every balance from the pages of exchange admin ledger. It does so three
// times: with the files that the replicas have derived, after those were damaged, and after they
// were deleted.
func (w *week) checkPages(ctx context.Context, b *books) (findings []string, _ error) {
	for _, round := range []struct {
		files  string
		change func(path string) error
	}{{"whole", nil}, {"damaged", damage}, {"deleted", os.Remove}} {
		if round.change != nil {
			if err := w.changeStatements(ctx, round.change); err != nil {
				return nil, err
			}
		}
		for _, firm := range append(slices.Clone(firms), house) {
			rows, err := w.pagedRows(ctx, firm)
			if err != nil {
				return nil, err
			}
			for _, text := range b.judgePages(firm, rows) {
				findings = append(findings, fmt.Sprintf("with %s files for statements, %s", round.files, text))
			}
		}
	}
	return findings, nil
}

// changeStatements changes the derived files of all replicas, while those run. The replicas make
// the files in the background, so it first waits until there are some.
func (w *week) changeStatements(ctx context.Context, change func(path string) error) error {
	var paths []string
	err := w.wait(ctx, "a replica's files for statements", func() bool {
		for _, m := range w.cluster.Members() {
			own, _ := filepath.Glob(filepath.Join(w.cluster.Journal(m.ID), config.StatementsDir, "*"))
			paths = append(paths, own...)
		}
		return len(paths) > 0
	})
	if err != nil {
		return err
	}
	for _, path := range paths {
		if err := change(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// damage changes a bit in every hundred bytes of a file.
func damage(path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for i := 0; i < len(content); i += 100 {
		content[i] ^= 1
	}
	return os.WriteFile(path, content, 0o600)
}

// pagedRows reads all rows of a firm, the oldest first. A replica that has taken the state of
// another one lacks some until it has filled its records, so such a page is asked for again.
func (w *week) pagedRows(ctx context.Context, firm string) (rows []admin.LedgerEntry, _ error) {
	for page := (admin.LedgerPage{More: true}); page.More; {
		args := []string{"ledger", firm, "--limit", "1000", "--json"}
		if len(rows) > 0 {
			args = append(args, "--after", rows[len(rows)-1].ID)
		}
		var err error
		patience := w.wait(ctx, "a whole page of the ledger", func() bool {
			var said []byte
			said, err = w.admin(ctx, args...)
			page = admin.LedgerPage{}
			err = errors.Join(err, json.Unmarshal(said, &page))
			if err == nil && page.Missing != "" || err != nil && strings.Contains(err.Error(), ledger.ErrGap.Error()) {
				wait.Sleep(ctx, surveyEvery)
				return false
			}
			return true
		})
		if err := errors.Join(patience, err); err != nil {
			return nil, fmt.Errorf("%w %s", err, page.Missing)
		}
		rows = append(rows, page.Rows...)
	}
	slices.Reverse(rows)
	return rows, nil
}

// judgePages compares a firm's paged rows with the export's, and their sums with its balances.
func (b *books) judgePages(firm string, rows []admin.LedgerEntry) (findings []string) {
	var paged, exported []string
	balances := map[account]int64{}
	for _, r := range rows {
		paged = append(paged, r.ID)
		balances[account{firm, r.Currency}] += amount(r.Amount)
	}
	for _, r := range b.ledger {
		if r["participant"] == firm && r["kind"] != "opening" {
			exported = append(exported, r["id"])
		}
	}
	if !slices.Equal(paged, exported) {
		findings = append(findings, fmt.Sprintf("the %d paged rows of %s are not its %d exported ones",
			len(paged), firm, len(exported)))
	}
	for a, shown := range b.shown {
		if a.firm == firm && balances[a] != shown {
			findings = append(findings, fmt.Sprintf("%s has %s %s, and its paged rows give %s",
				firm, price(shown), a.currency, price(balances[a])))
		}
	}
	slices.Sort(findings)
	return findings
}
