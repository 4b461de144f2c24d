//go:build long

package bench

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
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
	profileFor  = time.Minute
)

// BenchmarkProfile records the profile with which the packages are optimised: make profile. Lone
// orders take most of its time, since they gain most. It has one replica, which does all that a
// follower does.
func BenchmarkProfile(b *testing.B) {
	if *profiled == "" {
		b.Skip("make profile runs it")
	}
	address := fmt.Sprint("127.0.0.1:", testprogram.BasePort(b, "127.0.0.1"))
	setup := Setup{Provider: "shm", Durability: "memory", Serve: logon.ServeAll, Binary: *profiled}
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
	recorded := make(chan error, 1)
	go func() { recorded <- saveProfile(address) }()
	for len(recorded) == 0 {
		for _, load := range []struct {
			clients
			orders, inFlight int
		}{
			{clients{ouch: 1, plain: true, ring: true}, 100_000, 1},
			{clients{fix: 1}, 5_000, 1},
			{clients{fix: 1, ouch: 1}, 20_000, 64},
		} {
			if err := tradeOnce(b.Context(), &venue{cluster: c, clients: load.clients}, load.orders, load.inFlight); err != nil {
				b.Fatal(err)
			}
		}
	}
	if err := <-recorded; err != nil {
		b.Fatal(err)
	}
}

func tradeOnce(ctx context.Context, v *venue, orders, inFlight int) error {
	defer v.close()
	if err := v.connect(ctx); err != nil {
		return err
	}
	_, err := v.round(ctx, orders, inFlight)
	return err
}

func saveProfile(address string) error {
	answer, err := http.Get(fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%.0f", address, profileFor.Seconds()))
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	profile, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		return fmt.Errorf("no profile: %s %s: %v", answer.Status, profile, err)
	}
	return os.WriteFile(profileFile, profile, 0o644)
}
