package endtoend

import (
	"strings"
	"testing"

	"exchange/internal/config"
)

// A file with the zone EST begins no market. But it may describe one that an earlier release has
// begun, so it must not keep a replica with data from starting.
func TestAFileWithAZoneWithoutSummerTime(t *testing.T) {
	t.Parallel()
	const advice = "America/New_York"
	s := newServed(t, func(c *config.Config) { c.Members = c.Members[:1] })
	plain, winter := s.cfg[1], s.cfg[1]
	winter.Day.TimeZone = "EST"
	s.write(1, winter)
	refused(t, 2, []string{"serve", "-c", s.file[1], "--found", "--leashed"}, advice)
	refused(t, 1, []string{"found", "-c", s.file[1]}, advice)
	if _, errs, status := run(t, "", "config", "check", s.file[1]); status == 0 || !strings.Contains(errs, advice) {
		t.Errorf("config check ends with %d: %s", status, errs)
	}
	if out, _, _ := run(t, "", "doctor", "-c", s.file[1]); !strings.Contains(out, advice) {
		t.Errorf("doctor does not warn of the zone: %s", out)
	}

	s.write(1, plain)
	s.start(1)
	s.leader(0)
	s.end(1)
	s.write(1, winter)
	s.start(1, "--found")
	s.leader(0)
	if _, errs, status := run(t, "", "config", "check", s.file[1]); status != 0 || !strings.Contains(errs, advice) {
		t.Errorf("with a market, config check ends with %d: %s", status, errs)
	}
}
