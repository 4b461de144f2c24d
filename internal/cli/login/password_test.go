package login

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestBlanksAroundAPasswordStayAndGetAWarning(t *testing.T) {
	defer func(saved *os.File) { os.Stderr = saved }(os.Stderr)
	for password, warnings := range map[string]int{"secret ": 2, "secret\t": 2, " secret": 2, "sec ret": 0} {
		dir := t.TempDir()
		file, text := filepath.Join(dir, "password"), password+"\r\nmore \n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		stderr, err := os.Create(filepath.Join(dir, "stderr"))
		if err != nil {
			t.Fatal(err)
		}
		os.Stderr = stderr
		if got, err := Password("", file); got != password || err != nil {
			t.Errorf("the file with %q gives %q, %v", password, got, err)
		}
		c := &cobra.Command{}
		c.SetIn(strings.NewReader(text))
		if got, err := ReadPassword(c); got != password || err != nil {
			t.Errorf("the input %q gives %q, %v", password, got, err)
		}
		stderr.Close()
		said, _ := os.ReadFile(stderr.Name())
		if strings.Count(string(said), "warning: ") != warnings || strings.Contains(string(said), password) {
			t.Errorf("for %q: %q, want %d warnings without the password", password, said, warnings)
		}
	}
}

// endless is an input without an end of line.
type endless struct{}

func (endless) Read(p []byte) (int, error) { return copy(p, strings.Repeat("x", len(p))), nil }

func TestANewPasswordHasALimit(t *testing.T) {
	longest := strings.Repeat("x", maxPassword)
	for i, in := range []io.Reader{strings.NewReader(longest + "\r\n"), strings.NewReader(longest + "x\n"), endless{}} {
		c := &cobra.Command{}
		c.SetIn(in)
		got, err := ReadPassword(c)
		if i == 0 && got != longest || i > 0 && (err == nil || !strings.Contains(err.Error(), "limit of 1024 bytes")) {
			t.Errorf("input %d gives %d bytes, and %v", i, len(got), err)
		}
	}
}
