//go:build long

package endtoend

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// testdata/stored/replay.txt has what replay --journal prints for stored journals. A case is
//
//	$ ARCHIVE/FOLDER [FILE@OFFSET] [FLAGS]
//
// and then the output and the exit status. FILE@OFFSET names a byte that is damaged first.
func TestReplayOfStoredJournals(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/stored/replay.txt")
	if err != nil {
		t.Fatal(err)
	}
	cases := strings.Split("\n"+string(text), "\n$ ")[1:]
	if len(cases) == 0 {
		t.Fatal("there is no case")
	}
	for _, c := range cases {
		command, want, _ := strings.Cut(c, "\n")
		words, root := strings.Fields(command), t.TempDir()
		archive, folder, _ := strings.Cut(words[0], "/")
		if out, err := exec.Command("tar", "-xzf", "testdata/stored/"+archive+".tar.gz", "-C", root).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		dir, flags := filepath.Join(root, folder), words[1:]
		if len(flags) > 0 && strings.Contains(flags[0], "@") {
			file, offset, _ := strings.Cut(flags[0], "@")
			invertByte(t, filepath.Join(dir, file), offset)
			flags = flags[1:]
		}
		out, errs, status := run(t, "", append([]string{"replay", "--journal", dir}, flags...)...)
		if got := strings.ReplaceAll(fmt.Sprintf("%s%sstatus %d", out, errs, status), dir, "DIR"); got != strings.TrimSpace(want) {
			t.Errorf("%s:\n%s\nwant:\n%s", command, got, want)
		}
	}
}

func invertByte(t *testing.T, file, offset string) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	at, err := strconv.Atoi(offset)
	if err != nil {
		t.Fatal(err)
	}
	b[at] ^= 0xff
	if err := os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
}
