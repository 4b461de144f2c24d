// Command macos lets Go build and test the project on Linux as it would on macOS. It writes an
// overlay into a directory, and prints the flag that makes Go use the overlay.
//
//	GOFLAGS=$(go run ./.ci/macos DIRECTORY) go test ./...
//
// The overlay hides the files that Go chooses only for Linux, and adds those that Go chooses only
// for macOS. In all files, no system counts as Linux, and the paths that macOS lacks lead nowhere.
// The standard library and the dependencies stay those of Linux.
//
// Go's build cache knows a file by its name in the project and by its content. So a later run with
// another directory compiles nothing again.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// rewrites are applied to each file. They also change relative paths, which some code joins to a
// root that its tests choose.
var rewrites = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`(runtime\.GOOS [!=]=) "linux"`), `$1 "no system"`},
	{regexp.MustCompile(`([" ]/?)(proc|sys)([/"])`), "${1}no-$2$3"},
	{regexp.MustCompile(`"/dev/(shm|full)\b`), `"/no-dev/$1`},
}

var (
	constraint = regexp.MustCompile(`(?m)^//go:build .*$`)
	// darwinSuffix finds the part of a file's name that would keep Go from using the file on Linux.
	darwinSuffix = regexp.MustCompile(`_darwin((_[a-z0-9]+)*\.(go|s))$`)
	systemWords  = strings.NewReplacer("linux", "darwin", "darwin", "linux")
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: go run ./.ci/macos DIRECTORY")
	}
	overlay, err := writeOverlay(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("-overlay=" + overlay)
}

// writeOverlay writes the changed files and their list into dir, and returns the list's path.
func writeOverlay(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	linux, err := filesFor("linux")
	if err != nil {
		return "", err
	}
	macOS, err := filesFor("darwin")
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for file := range linux {
		if !macOS[file] {
			replace[file] = "" // Go treats the file as deleted.
		}
	}
	for file := range macOS {
		original, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		text := rewritten(original, linux[file])
		if linux[file] && bytes.Equal(text, original) {
			continue
		}
		changed := filepath.Join(dir, fmt.Sprint(len(replace), "-", filepath.Base(file)))
		if err := os.WriteFile(changed, text, 0o644); err != nil {
			return "", err
		}
		replace[darwinSuffix.ReplaceAllString(file, "_macos$1")] = changed
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, list, 0o644)
}

// rewritten returns a file's text for the overlay. If Go does not choose the file for Linux, the
// two systems change places in its build constraint.
func rewritten(text []byte, chosenForLinux bool) []byte {
	if !chosenForLinux {
		text = constraint.ReplaceAllFunc(text, func(line []byte) []byte {
			return []byte(systemWords.Replace(string(line)))
		})
	}
	for _, r := range rewrites {
		text = r.pattern.ReplaceAll(text, []byte(r.replacement))
	}
	return text
}

// filesFor returns the paths of the source files that Go chooses for a system, with those of the
// quick and the long tests.
func filesFor(system string) (map[string]bool, error) {
	files := map[string]bool{}
	for _, tags := range []string{"", "long"} {
		list := exec.Command("go", "list", "-e", "-tags="+tags, "-json=Dir,GoFiles,SFiles,TestGoFiles,XTestGoFiles", "./...")
		list.Env, list.Stderr = append(os.Environ(), "GOOS="+system), os.Stderr
		out, err := list.Output()
		if err != nil {
			return nil, fmt.Errorf("list the files for %s: %w", system, err)
		}
		for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); {
			var p struct {
				Dir                                        string
				GoFiles, SFiles, TestGoFiles, XTestGoFiles []string
			}
			if err := packages.Decode(&p); err != nil {
				return nil, fmt.Errorf("read the files for %s: %w", system, err)
			}
			for _, name := range slices.Concat(p.GoFiles, p.SFiles, p.TestGoFiles, p.XTestGoFiles) {
				files[filepath.Join(p.Dir, name)] = true
			}
		}
	}
	return files, nil
}
