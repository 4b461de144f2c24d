//go:build long

package examples_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/testnet"
)

// checkRestarts kills the examples that save their state at random moments, also before a reset.
// They must end with exactly the fills of the export.
func checkRestarts(t *testing.T, bin string) {
	c := startInstalled(t)
	authority, err := os.ReadFile(c.Base().Replication.TLSAuthority)
	if err != nil {
		t.Fatal(err)
	}
	dir, rng := t.TempDir(), rand.New(rand.NewPCG(1, 1))
	programs := func() (all []*exec.Cmd) {
		for name, address := range map[string]string{"fix": c.Members()[0].FIX, "ouch": c.Members()[0].OUCH} {
			p := command(t, filepath.Join(bin, name+"-restart"), address)
			p.Dir = dir
			p.Env = append(p.Environ(), "EXCHANGE_PASSWORD="+password, "EXCHANGE_AUTHORITY="+string(authority))
			all = append(all, p)
		}
		return all
	}
	const days, runs = 3, 4
	for range days {
		sell(t, c, strings.Repeat("sell XYZ2 2@10.00\n", 50*runs))
		for run := range runs {
			for _, p := range programs() {
				if run%2 == 0 {
					waitForLine(t, p, "taken: true")
				} else if err := p.Start(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Duration(rng.IntN(200<<rng.IntN(9))) * time.Microsecond)
				_ = p.Process.Kill()
				_ = p.Wait()
			}
		}
		if out, err := command(t, program, "admin", "new-day", "--id", fmt.Sprint(rand.Uint64()),
			"--numbers", "reset", "-c", c.Config(1)).Output(); err != nil {
			t.Fatalf("new-day: %v\n%s", err, out)
		}
	}
	for _, p := range programs() {
		waitForLine(t, p, "taken: true")
	}
	sell(t, c, "sell XYZ2 1@10.00\n")
	var booked, exported []string
	testnet.Until(t, func() bool {
		booked, exported = bookedFills(dir), exportedFills(t, c)
		return len(booked) > 0 && slices.Equal(booked, exported)
	}, "the programs have booked %v, and the export has %v", &booked, &exported)
	t.Logf("%d fills", len(booked))
}

// bookedFills returns the match number and the quantity of each fill, as exportedFills does.
func bookedFills(dir string) (fills []string) {
	names, _ := filepath.Glob(filepath.Join(dir, "fill-*"))
	for _, name := range names {
		text, _ := os.ReadFile(name)
		quantity, _, _ := strings.Cut(string(text), " ")
		fills = append(fills, strings.Split(filepath.Base(name), "-")[1]+":"+quantity)
	}
	slices.Sort(fills)
	return fills
}

func exportedFills(t *testing.T, c *cluster.Cluster) (fills []string) {
	out, err := command(t, program, "trades", "--day", "all", "--full-speed", "-c", c.Config(1)).Output()
	rows, _ := csv.NewReader(bytes.NewReader(out)).ReadAll()
	if err != nil || len(rows) == 0 {
		t.Fatalf("trades: %v\n%s", err, out)
	}
	for _, row := range rows[1:] {
		fills = append(fills, row[slices.Index(rows[0], "trade_id")]+":"+row[slices.Index(rows[0], "quantity")])
	}
	slices.Sort(fills)
	return fills
}
