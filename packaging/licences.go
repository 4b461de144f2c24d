package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
)

// noticeNames are those of files with licences, without their endings.
var noticeNames = []string{"LICENSE", "LICENCE", "COPYING", "NOTICE", "LICENSE-APACHE", "LICENSE-MIT"}

// licences collects the notices of everything that is compiled into the programs: Go itself, its
// modules, and the library of the web page.
func licences(infos []*debug.BuildInfo) ([]byte, error) {
	var out bytes.Buffer
	add := func(name, dir string) error {
		found := 0
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			word, _, _ := strings.Cut(strings.ToUpper(e.Name()), ".")
			if e.IsDir() || !slices.Contains(noticeNames, word) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return err
			}
			fmt.Fprintf(&out, "==== %s: %s\n\n%s\n\n", name, e.Name(), bytes.TrimSpace(text))
			found++
		}
		if found == 0 {
			return fmt.Errorf("%s has no licence in %s", name, dir)
		}
		return nil
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, err
	}
	if err := add("Go", strings.TrimSpace(string(root))); err != nil {
		return nil, err
	}
	args := []string{"list", "-m", "-json=Path,Version,Dir"}
	for _, info := range infos {
		for _, m := range info.Deps {
			if !slices.Contains(args, m.Path) {
				args = append(args, m.Path)
			}
		}
	}
	list, err := exec.Command("go", args...).Output()
	if err != nil {
		return nil, fmt.Errorf("go list -m: %w", err)
	}
	for d := json.NewDecoder(bytes.NewReader(list)); ; {
		var m struct{ Path, Version, Dir string }
		if err := d.Decode(&m); err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}
		if err := add(m.Path+" "+m.Version, m.Dir); err != nil {
			return nil, err
		}
	}
	charts, err := os.ReadFile("internal/page/assets/lightweight-charts.LICENSE.txt")
	fmt.Fprintf(&out, "==== lightweight-charts, in the web page\n\n%s\n", bytes.TrimSpace(charts))
	return out.Bytes(), err
}
