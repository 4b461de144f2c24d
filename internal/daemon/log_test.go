package daemon

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// What others have sent cannot control the terminal that shows the log.
func TestTextLogIsPrintable(t *testing.T) {
	var out strings.Builder
	log := zerolog.New(textLog(&out, true))
	log.Info().Str("sender", "A\x1b[31mB").Msg("refused \x1b[2J")
	if s := out.String(); strings.Contains(s, "\x1b") || !strings.Contains(s, "refused") {
		t.Errorf("%q", s)
	}
}

func TestLinesForTheJournalHaveTheirPriority(t *testing.T) {
	for level, want := range map[zerolog.Level]string{
		zerolog.DebugLevel: "<7>{", zerolog.InfoLevel: "<6>{", zerolog.WarnLevel: "<4>{", zerolog.ErrorLevel: "<3>{",
	} {
		var out strings.Builder
		log := zerolog.New(prioritized{&out, &out}).With().Int("replica", 1).Logger()
		log.WithLevel(level).Msg("text")
		if !strings.HasPrefix(out.String(), want) {
			t.Errorf("%v: got %q, want %s first", level, out.String(), want)
		}
	}
}
