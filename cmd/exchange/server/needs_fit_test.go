package server

import "testing"

func TestFitMemory(t *testing.T) {
	for _, c := range []struct {
		gib    int64
		orders int
	}{{24, defaultOrders}, {8, defaultOrders / 4}, {2, defaultOrders / 16}, {0, defaultOrders / 32}} {
		cfg := DefaultConfig()
		cfg.FitMemory(c.gib << 30 / 3)
		if cfg.Limits.Orders != c.orders || cfg.Limits.ClientIDs != defaultClientIDs/(defaultOrders/c.orders) {
			t.Errorf("%d GiB: %d orders, %d ids", c.gib, cfg.Limits.Orders, cfg.Limits.ClientIDs)
		}
		if due := cfg.idsDue(0, cfg.Limits.ClientIDs); due == 0 || due >= cfg.Limits.ClientIDs/2 {
			t.Errorf("%d GiB: of %d ids, %d are moved to the disk at a time", c.gib, cfg.Limits.ClientIDs, due)
		}
	}
}
