package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/export"
)

// lostAnswer is the JSON object of recover --lost.
type lostAnswer struct {
	Schema  string        `json:"schema"`
	Written []export.Lost `json:"written"`
	Had     []string      `json:"written_before"`
	// Lacks says what another replica has beyond the lists, and Doubts what could not be compared.
	Lacks  []string `json:"lacks,omitempty"`
	Doubts []string `json:"doubts,omitempty"`
}

// listLost writes the tables of what this replica has set aside for takeovers.
func listLost(ctx context.Context, out io.Writer, cfg *config.Config, dir string, asJSON bool) error {
	switch {
	case dir == "":
		return errors.New("--lost: name a directory for the tables")
	case cfg.JournalDir() == "":
		return fmt.Errorf("--lost: with durability %s the replica has no journal", cfg.Durability)
	}
	own, err := replica.Inspect(cfg.JournalDir())
	if err != nil {
		return fmt.Errorf("--lost reads the journal of the file's replica, so run it on that host: %w", err)
	}
	if own.TookOver == 0 {
		return failed(fmt.Errorf("replica %d has set nothing aside for a takeover yet. Start it, also if it was "+
			"removed, and let it reach a member of the new site", cfg.ID))
	}
	written, had, err := export.WriteLost(ctx, cfg.JournalDir(), dir, new(cfg.BookLimits()))
	if err = unlessStopped(ctx, err); err != nil {
		return failed(err)
	}
	a := lostAnswer{Schema: "exchange.lost/v1", Written: append([]export.Lost{}, written...), Had: []string{}}
	for _, l := range had {
		a.Had = append(a.Had, l.Folder)
	}
	a.compare(ctx, cfg, own, slices.Concat(written, had))
	if asJSON {
		err = printJSON(out, a)
	} else {
		a.print(out, cfg.ID)
	}
	if len(a.Lacks) > 0 {
		return failed(errors.New("the list is not complete: " + strings.Join(a.Lacks, "; ")))
	}
	return err
}

// compare asks the other members whether they have set more aside than the lists have.
func (a *lostAnswer) compare(ctx context.Context, cfg *config.Config, own replica.Standing, lists []export.Lost) {
	r, err := cluster.SurveyDisks(ctx, cfg)
	if err != nil {
		a.Doubts = append(a.Doubts, "the other members cannot be asked: "+err.Error())
		return
	}
	r.AskForHistory(ctx)
	for _, m := range r.All() {
		switch {
		case m.ID == cfg.ID:
		case m.Error != "":
			a.Doubts = append(a.Doubts, fmt.Sprintf("replica %d may have more: %s", m.ID, m.Error))
		case m.TookOver < own.TookOver:
			a.Doubts = append(a.Doubts, fmt.Sprintf("replica %d may have more: it has not reached the new site yet", m.ID))
		}
		for _, aside := range r.SetAside[m.ID] {
			if m.ID != cfg.ID && !aside.TookOver.IsZero() && !covers(lists, aside) {
				a.Lacks = append(a.Lacks, fmt.Sprintf("replica %d has set aside the entries %d to %d; "+
					"run the command with its file too, and with the same directory", m.ID, aside.First, aside.Last))
			}
		}
	}
	folders, _ := journal.ListAside(cfg.JournalDir()) // WriteLost has read them
	for _, aside := range folders {
		if aside.TookOver.IsZero() && aside.Orders > 0 && aside.Time.UnixNano() < int64(own.TookOver) {
			a.Doubts = append(a.Doubts, fmt.Sprintf("%s was set aside for no takeover, and is not listed: %s",
				aside.Folder, aside.Why))
		}
	}
}

func covers(lists []export.Lost, aside journal.Aside) bool {
	return slices.ContainsFunc(lists, func(l export.Lost) bool { return l.TookOver.Equal(aside.TookOver) && l.Last >= aside.Last })
}

func (a *lostAnswer) print(out io.Writer, id int) {
	for _, folder := range a.Had {
		fmt.Fprintf(out, "%s was written before\n", folder)
	}
	for _, l := range a.Written {
		fmt.Fprintf(out, "%s: entries %d to %d, with %d orders, %d trades and %d transfers, and %d actions of operators\n",
			l.Folder, l.First, l.Last, l.Orders, l.Trades, l.Transfers, l.Actions)
	}
	if len(a.Written)+len(a.Had) == 0 {
		fmt.Fprintf(out, "replica %d has set nothing aside for a takeover; exchange recover shows which replicas have\n", id)
	}
	for _, doubt := range a.Doubts {
		fmt.Fprintln(out, "warning:", doubt)
	}
}
