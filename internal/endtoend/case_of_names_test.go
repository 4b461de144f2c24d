package endtoend

import (
	"slices"
	"strings"
	"testing"

	"exchange/internal/config"
)

// A file with usd beside USD begins no market. But it may describe one that an earlier release has
// begun, so it must not keep a replica with data from starting.
func TestAFileWithNamesThatDifferOnlyInCase(t *testing.T) {
	t.Parallel()
	const conflict = `quote "usd" of eth/usd: it differs only in case from the currency USD`
	s := newServed(t, func(c *config.Config) { c.Members = c.Members[:1] })
	plain, both := s.cfg[1], s.cfg[1]
	both.Instruments = append(slices.Clone(plain.Instruments), config.NewInstrument("eth/usd", "0.01", 1))
	s.write(1, both)
	refused(t, 2, []string{"serve", "-c", s.file[1], "--found", "--leashed"}, conflict)
	refused(t, 1, []string{"found", "-c", s.file[1]}, conflict)
	if out, errs, _ := run(t, "", "doctor", "-c", s.file[1]); !strings.Contains(out, conflict) {
		t.Errorf("doctor says:\n%s%s", out, errs)
	}

	s.write(1, plain)
	s.start(1)
	s.leader(0)
	s.end(1)
	s.write(1, both)
	s.start(1, "--found")
	s.leader(0)
}
