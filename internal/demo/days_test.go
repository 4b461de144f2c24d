//go:build long

package demo

import (
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/testnet"
	"exchange/internal/testprogram"
)

var program string

func TestMain(m *testing.M) { testprogram.Main(m, "exchange", &program) }

func startSample(t *testing.T, traders int) *round {
	d, err := Start(t.Context(), Options{Traders: traders,
		Options: cluster.Options{Binary: program, Replicas: 1, Provider: "tcp", Notice: func(string) {}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Stop() })
	return d.round
}

func TestTheSampleMarketsDayHas24Hours(t *testing.T) {
	r := startSample(t, 1)
	session := func() (id string) {
		testnet.Until(t, func() bool {
			survey := r.cluster.Client().Look(r.cluster.HTTP(), false)
			if s := survey.Status(1); s != nil && !s.Closed {
				id = s.FeedSession
			}
			return id != ""
		}, "the market is not open")
		return id
	}
	for _, hours := range []time.Duration{23, 24} {
		var day tradingDay
		before, now := session(), time.Now()
		r.checkDay(&day, now)
		r.checkDay(&day, now.Add(hours*time.Hour))
		if after := session(); (after != before) != (hours == 24) {
			t.Errorf("the session was %s, and is %s after %d hours", before, after, hours)
		}
	}
}

func TestOnlyTheSampleTradersMarketIsDisposable(t *testing.T) {
	for traders, want := range []bool{false, true} {
		if got := startSample(t, traders).cluster.IsDisposable(); got != want {
			t.Errorf("with %d traders, IsDisposable is %v", traders, got)
		}
	}
}
