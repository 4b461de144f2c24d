package endtoend

import (
	"strings"
	"testing"
)

func TestFlagsWithoutEffectAreRefused(t *testing.T) {
	t.Parallel()
	none := t.TempDir() + "/none"
	for line, says := range map[string]string{
		"replay NONE -c NONE":                      "--config has no effect without --journal",
		"replay NONE --replicas 5":                 "--replicas has no effect without --cluster",
		"replay --journal NONE --feed-to NONE":     "--feed-to has no effect with --journal",
		"replay NONE --force":                      "--force has no effect without --feed-to or --lines-to or --books-to",
		"watch ABC --dir NONE --interface lo":      "--interface has no effect without --lines",
		"watch ABC --dir NONE --feed 127.0.0.1:1":  "have no effect with --feed",
		"client --dir NONE --ouch demo --sender A": "--sender has no effect with --ouch",
		"admin halt -c NONE --tls-name x":          "--tls-name has no effect without --http",
		"status --http 127.0.0.1:1 --tls":          "the flags of TLS have no effect",
		"status --dir NONE --password-file NONE":   "--password-file has no effect without --operator",
		"bridge nats -c NONE --password-file NONE": "--password-file has no effect without --operator",
		"simulate --seed 1 --parallel 2":           "--parallel has no effect with --seed",
		"journal ls --config=":                     "--config is empty",
	} {
		refused(t, exitCannotRun, strings.Fields(strings.ReplaceAll(line, "NONE", none)), says)
	}
}
