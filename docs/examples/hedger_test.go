//go:build long

package examples_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/internal/testnet"
)

// checkHedger kills the hedger while it works off a backlog of fills, also before a new day. Each
// of its hedges trades, so the export must have as many trades in XYZ1 as in XYZ2.
func checkHedger(t *testing.T, bin string) {
	c := startInstalled(t)
	authority, err := os.ReadFile(c.Base().Replication.TLSAuthority)
	if err != nil {
		t.Fatal(err)
	}
	dir, rng := t.TempDir(), rand.New(rand.NewPCG(1, 1))
	operator := func(line string) []byte {
		out, err := command(t, program, append(strings.Fields(line), "-c", c.Config(1))...).Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return out
	}
	start := func(name, address, ready string) *exec.Cmd {
		p := command(t, filepath.Join(bin, name), address)
		p.Dir = dir
		p.Env = append(p.Environ(), "EXCHANGE_PASSWORD="+password, "EXCHANGE_AUTHORITY="+string(authority))
		waitForLine(t, p, ready)
		return p
	}
	kill := func(p *exec.Cmd) {
		_ = p.Process.Kill()
		_ = p.Wait()
	}
	file := filepath.Join(dir, "password.txt")
	if err := os.WriteFile(file, []byte(password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	operator("admin session add COPY1 --participant BUYER --drop-copy --new-password-file " + file)
	sell(t, c, "buy XYZ1 10000@10.00 gtc\n")
	hedger := start("hedger", c.Members()[0].FIX, "hedging")
	testnet.Until(t, func() bool {
		_, err := os.Stat(filepath.Join(dir, "COPY1.state"))
		return err == nil
	}, "the hedger saves no state")
	kill(hedger)
	const rounds, fills = 4, 100
	for round := range rounds {
		sell(t, c, strings.Repeat("sell XYZ2 1@10.00\n", fills))
		bidder := start("ouch-restart", c.Members()[0].OUCH, "taken: true")
		testnet.Until(t, func() bool { return len(bookedFills(dir)) == (round+1)*fills }, "the bid is not filled")
		kill(bidder)
		hedger = start("hedger", c.Members()[0].FIX, "hedging")
		time.Sleep(time.Duration(rng.IntN(3000)) * time.Microsecond)
		kill(hedger)
		if round == 1 {
			operator("admin new-day --numbers reset --id " + fmt.Sprint(rand.Uint64()))
		}
	}
	hedger = start("hedger", c.Members()[0].FIX, "hedging")
	hedges := func() int { return bytes.Count(operator("trades --day all --full-speed"), []byte(",XYZ1,")) }
	testnet.Until(t, func() bool { return hedges() >= rounds*fills }, "some fills have no hedge")
	_ = hedger.Process.Signal(os.Interrupt)
	_ = hedger.Wait()
	if got := hedges(); got != rounds*fills {
		t.Errorf("%d fills have %d hedges", rounds*fills, got)
	}
}
