//go:build long

package endtoend

import (
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/cluster"
)

func TestEachCommandNamesTheIncludedFileWithAMistake(t *testing.T) {
	dir, files := startDemo(t), t.TempDir()
	waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 })
	top := filepath.Join(files, "top.toml")
	writeFiles(t, files, map[string]string{
		"top.toml":    "id = 1\n\n\ninclude = 'shared.toml'\n",
		"shared.toml": "[[members]]\nfix = 'open\n",
	})
	for _, command := range [][]string{
		{"admin", "member", "apply", top, "--dry-run", "--dir", dir},
		{"admin", "apply", top, "--dry-run", "--dir", dir},
		{"config", "check", top},
		{"status", "-c", top},
	} {
		out, errs, status := run(t, "", command...)
		if status == 0 || !strings.Contains(out+errs, "shared.toml, line 2: ") {
			t.Errorf("%q: status %d: %s%s", command, status, out, errs)
		}
	}
}
