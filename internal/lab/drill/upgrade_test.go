//go:build unix

package drill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/server"
)

// A cluster of the released program is upgraded under load, and then switched to
// gateway.serve = 'all', one replica after another each time. The stage upgrade of .ci/run builds
// both programs. The load is FIX only: the drill's OUCH clients check quantities as the
// specification has them, and the release reports others.
func TestUpgradeFromRelease(t *testing.T) {
	released, current := os.Getenv("EXCHANGE_RELEASED"), os.Getenv("EXCHANGE_CURRENT")
	if released == "" || current == "" {
		t.Skip("set EXCHANGE_RELEASED and EXCHANGE_CURRENT to the two programs")
	}
	for _, provider := range []string{"shm", "tcp"} {
		t.Run(provider, func(t *testing.T) {
			if err := replica.CanRun(provider); err != nil {
				t.Skip(err)
			}
			u := upgrade{dir: t.TempDir(), released: released, current: current}
			if err := inOrder(u.writeStarter, forEach(u.install(released), 1, 2, 3)); err != nil {
				t.Fatal(err)
			}
			scenario := Scenario{Name: "upgrade", steady: true, inTurn: true, strike: u.strike}
			report, err := Run(context.Background(), scenario, Options{
				Cluster: cluster.Options{Replicas: 3, Provider: provider, Durability: replica.DurabilityMemory, Binary: u.starter()},
				Serve:   ServeLeader, Runs: 2, Clients: 3, Window: 8, Rate: 300, Seed: 1, Patience: 90 * time.Second,
			})
			var text strings.Builder
			if report != nil {
				report.Print(&text)
			}
			if t.Log(&text); err != nil || !report.Passed() {
				t.Fatalf("the drill has failed: %v", err)
			}
		})
	}
}

// upgrade has the program of each replica as a link in dir, named like the replica's file.
type upgrade struct{ dir, released, current string }

func (u upgrade) starter() string { return filepath.Join(u.dir, "exchange") }

// starterScript is called as: serve -c FILE --leashed. Both programs get a file as an operator of
// the release has it: only with the keys in offers.txt, and with gateway.serve.
const starterScript = `#!/bin/sh
own=${0%/*}/${3##*/}
umask 077
awk 'NR == FNR { if ($1 $2 == "exchangekey") { gsub(/[][]/, "", $3); known[$3]; sub(/[^.]*$/, "", $3); known[$3] }; next }
  /^\[/ { table = $1 "."; gsub(/[][]/, "", table); if (table in known) print; next }
  (table $1) in known || table $1 == "gateway.serve"' "${0%/*}/offers.txt" "$3" > "$own.kept"
exec "$own" serve -c "$own.kept" "$4"
`

func (u upgrade) writeStarter() error {
	offers, err := os.ReadFile("../../../.ci/compat/testdata/7c40319/offers.txt")
	return errors.Join(err, os.WriteFile(filepath.Join(u.dir, "offers.txt"), offers, 0o600),
		os.WriteFile(u.starter(), []byte(starterScript), 0o700))
}

func (u upgrade) install(program string) func(id int) error {
	return func(id int) error {
		link := filepath.Join(u.dir, fmt.Sprintf("replica-%d.toml", id))
		_ = os.Remove(link)
		return os.Symlink(program, link)
	}
}

func (u upgrade) strike(s *scene, ctx context.Context, leader int) (int64, error) {
	o, at := operator{s, ctx}, cluster.Monotonic()
	if s.report.Runs == 2 {
		return at, o.changeLeadersUnnoticed()
	}
	defer func() { // the second run spreads the clients, and judges their connections
		s.report.Serve = ServeAll
	}()
	first, second := o.except(leader)[0], o.except(leader)[1]
	// Each mix of programs or settings trades under both kinds of leader.
	inTurn := func(change func(id int) error) func(id int) error {
		return func(id int) error {
			return inOrder(forEach(change, id), forEach(o.restart, id), o.trade, o.makeLeader(id), o.trade)
		}
	}
	serveAll := func(id int) error {
		return o.own.Configure(id, func(c *config.Config) { c.Gateway.Serve = gateway.ServeAll })
	}
	return at, inOrder(
		forEach(inTurn(u.install(u.current)), first, second),
		o.allShow("the released rules", func(s *server.Status) bool { return s.Behaviour < book.GatewayBehaviour }),
		forEach(inTurn(u.install(u.current)), leader),
		o.allShow("the newest rules", func(s *server.Status) bool { return s.Behaviour == int(book.KnownBehaviour()) }),

		o.stop(first), forEach(u.install(u.released), first), o.start(first), o.refuses(first, "run the newer program"),
		forEach(u.install(u.current), first), o.start(first), o.whole,

		forEach(inTurn(serveAll), first), o.makeLeader(second), o.trade,
		forEach(inTurn(serveAll), second), o.makeLeader(leader), o.trade,
		forEach(inTurn(serveAll), leader),
		o.allShow("that they serve", func(s *server.Status) bool { return s.Serving }),
	)
}

// changeLeadersUnnoticed hands over to each replica, and stalls the last. No connection may close.
func (o operator) changeLeadersUnnoticed() error {
	o.scenario.harmless = true
	stall := func() error { _, err := o.slow(o.ctx, 3); return err }
	return inOrder(o.makeLeader(1), o.trade, o.makeLeader(2), o.trade, o.makeLeader(3), stall, o.trade)
}

// refuses is a step that checks that a replica ends with status 2, and has the text in its log.
func (o operator) refuses(id int, text string) func() error {
	return func() error {
		if status, err := o.own.ExitStatus(o.ctx, id); status != 2 || o.own.Said(text) == 0 {
			return fmt.Errorf("replica %d has to say %q, and has status %d (%v): %s", id, text, status, err, o.own.LastWords(id))
		}
		return nil
	}
}

// makeLeader is a step that hands over until the replica leads.
func (o operator) makeLeader(id int) func() error {
	return func() error {
		_, err := o.until(func(v cluster.Survey) bool {
			if v.Leader != 0 && v.Leader != id {
				_, _ = cluster.Switchover(o.own.HTTP()[v.Leader], id) // it is asked again
			}
			return v.Leader == id
		}, o.all()...)
		return err
	}
}

// allShow is a step that waits until the status of every replica fits.
func (o operator) allShow(what string, fits func(*server.Status) bool) func() error {
	differs := func(r cluster.ReplicaStatus) bool { return r.Status == nil || !fits(r.Status) }
	return func() error {
		if _, err := o.until(func(v cluster.Survey) bool { return !slices.ContainsFunc(v.Replicas, differs) }, o.all()...); err != nil {
			return fmt.Errorf("not all replicas show %s: %w", what, err)
		}
		return nil
	}
}
