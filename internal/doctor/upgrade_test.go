package doctor

import (
	"slices"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

func TestAGraceOfZeroInAnOldFileIsNamedBeforeTheUpgrade(t *testing.T) {
	cfg, zero := config.Default(), new(config.Duration(0))
	cfg.FIXSessions = []config.FIXSession{
		{Sender: "A", Target: "X", CancelGrace: zero},
		{Sender: "B", Target: "X", CancelGrace: zero, CancelOnDisconnect: true},
		{Sender: "C", Target: "X", CancelOnDisconnect: true},
	}
	checks := slices.DeleteFunc(changedDefaults(&cfg, new(replicaapi.Status)), func(c Check) bool {
		return c.Name != "upgrade: cancel_grace"
	})
	if len(checks) != 1 || !strings.HasPrefix(checks[0].Found, "B>X has") {
		t.Errorf("the checks are %+v", checks)
	}
}
