//go:build long

package bench

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/testprogram"
)

var profiled = flag.String("profiled", "", "the exchange program from which BenchmarkProfile records the packages' profile")

const (
	profileFile = "../../../packaging/exchange.pgo"
	profileFor  = 30 * time.Second
)

// A profiledLoad is a number of orders that some clients send.
type profiledLoad struct {
	clients
	orders, inFlight int
}

// BenchmarkProfile records the profile with which the packages are optimised: make profile. One
// half has lone orders without a wait for the disk, since they gain most. The other half has a busy
// market with the default durability, which holds back all reports until their release.
func BenchmarkProfile(b *testing.B) {
	if *profiled == "" {
		b.Skip("make profile runs it")
	}
	ring := clients{ouch: 1, plain: true, ring: true}
	lone := recordProfile(b, Setup{Provider: "shm", Durability: "memory"},
		profiledLoad{ring, 100_000, 1}, profiledLoad{clients{fix: 1}, 5_000, 1})
	busy := recordProfile(b, Setup{Provider: "tcp", Durability: "disk"},
		profiledLoad{ring, 200_000, 512}, profiledLoad{clients{fix: 1, ouch: 1}, 50_000, 512})
	merge := exec.Command("go", "tool", "pprof", "-proto", "-output", profileFile, lone, busy)
	if said, err := merge.CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, said)
	}
}

// recordProfile repeats the loads at one replica, which does all that a follower does. It returns
// the profile's file.
func recordProfile(b *testing.B, setup Setup, loads ...profiledLoad) string {
	address := fmt.Sprint("127.0.0.1:", testprogram.BasePort(b, "127.0.0.1"))
	setup.Serve, setup.Binary = logon.ServeAll, *profiled
	c, err := cluster.Start(setup.clusterOptions(1, func(c *config.Config) {
		clients{fix: 1, ouch: 1}.market(c)
		c.Pprof = address
	}))
	if err != nil {
		b.Fatal(err)
	}
	defer c.Stop()
	if _, err := c.WaitServing(b.Context()); err != nil {
		b.Fatal(err)
	}
	file, recorded := filepath.Join(b.TempDir(), "profile"), make(chan error, 1)
	go func() { recorded <- saveProfile(address, file) }()
	for len(recorded) == 0 {
		for _, load := range loads {
			if err := tradeOnce(b.Context(), &venue{cluster: c, clients: load.clients}, load.orders, load.inFlight); err != nil {
				b.Fatal(err)
			}
		}
	}
	if err := <-recorded; err != nil {
		b.Fatal(err)
	}
	return file
}

func tradeOnce(ctx context.Context, v *venue, orders, inFlight int) error {
	defer v.close()
	if err := v.connect(ctx); err != nil {
		return err
	}
	_, err := v.round(ctx, orders, inFlight)
	return err
}

func saveProfile(address, file string) error {
	answer, err := http.Get(fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%.0f", address, profileFor.Seconds()))
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	profile, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		return fmt.Errorf("no profile: %s %s: %v", answer.Status, profile, err)
	}
	return os.WriteFile(file, profile, 0o644)
}
