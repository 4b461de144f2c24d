package outfile

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestANewFileObeysTheUmaskAndAReplacedOneKeepsItsMode(t *testing.T) {
	defer unix.Umask(unix.Umask(0))
	for _, c := range []struct{ umask, old, want fs.FileMode }{
		{0o077, 0, 0o600}, {0o027, 0, 0o640}, {0o022, 0, 0o644}, {0o077, 0o640, 0o640}, {0o022, 0o600, 0o600},
	} {
		unix.Umask(0)
		path := filepath.Join(t.TempDir(), "trades.csv")
		if c.old != 0 {
			if err := os.WriteFile(path, []byte("old"), c.old); err != nil {
				t.Fatal(err)
			}
		}
		unix.Umask(int(c.umask))
		err := Write("-o", path, true, func(w io.Writer) error {
			if unfinished, _ := w.(*os.File).Stat(); unfinished.Mode()&^c.want != 0 {
				t.Errorf("%+v: the unfinished file has the mode %v", c, unfinished.Mode())
			}
			_, err := io.WriteString(w, "new")
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		if info, _ := os.Stat(path); info.Mode() != c.want {
			t.Errorf("%+v: the mode is %v", c, info.Mode())
		}
	}
}
