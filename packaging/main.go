// Command packaging makes what is installed: programs, man pages, completion and documentation, as
// archives for three systems and as Debian packages with systemd units. `make dist` runs it,
// and `make dist PLATFORMS=linux/amd64` makes the packages of one platform.
//
// The same commit gives the same bytes with the same version of Go: the programs have no paths in
// them, and all files have the time of the commit, or SOURCE_DATE_EPOCH.
package main

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/internal/cli/release"
)

// released has the platforms of a release.
var released = []string{"linux/amd64", "linux/arm64", "darwin/arm64"}

// here is the platform of this host.
const here = runtime.GOOS + "/" + runtime.GOARCH

func main() {
	out := flag.String("o", "dist", "directory for the packages; older ones in it are removed")
	platforms := flag.String("platforms", strings.Join(released, ","),
		"one platform, or several with commas; with make: make dist PLATFORMS=linux/amd64")
	verbs := flag.Bool("verbs", false, "build with the transport verbs, for this host's platform only")
	flag.Parse()
	if *verbs {
		*platforms = here // cgo links against this host's libraries
	}
	if err := run(*out, strings.Split(*platforms, ","), *verbs); err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

// run makes all packages:
//
//  1. the programs, for each platform and for this host;
//  2. man pages and completion, by the programs of this host;
//  3. an archive for each platform, and a Debian package for each of Linux;
//  4. their checksums.
func run(out string, platforms []string, verbs bool) error {
	if err := checkPlatforms(platforms); err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "exchange-packaging-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	var host *programs
	var all []*programs
	for _, platform := range platforms {
		p, err := build(work, platform, verbs)
		if err != nil {
			return err
		}
		all = append(all, p)
		if platform == here {
			host = p
		}
	}
	if host == nil {
		if host, err = build(work, here, verbs); err != nil {
			return err
		}
	}
	t, err := describe(host)
	if err != nil {
		return err
	}
	manual := filepath.Join(work, "manual")
	for _, name := range programNames {
		if err := command(filepath.Join(host.dir, name), "manual", manual); err != nil {
			return err
		}
	}
	if err := removeOld(out); err != nil {
		return err
	}
	var made []string
	for _, p := range all {
		archive := fmt.Sprintf("exchange-%s-%s-%s.tar.gz", t.version, p.system, p.arch)
		if err := write(filepath.Join(out, archive), func() ([]byte, error) { return t.archive(p, manual) }); err != nil {
			return err
		}
		made = append(made, archive)
		if p.system != "linux" {
			continue
		}
		deb := fmt.Sprintf("exchange_%s_%s.deb", t.version, p.arch)
		if err := write(filepath.Join(out, deb), func() ([]byte, error) { return t.debian(p, manual) }); err != nil {
			return err
		}
		made = append(made, deb)
	}
	return writeSums(out, made)
}

// checkPlatforms refuses a platform that Go does not know before anything is compiled, which takes
// minutes.
func checkPlatforms(platforms []string) error {
	known, err := exec.Command("go", "tool", "dist", "list").Output()
	if err != nil {
		return fmt.Errorf("list Go's platforms: %w", err)
	}
	for _, platform := range platforms {
		if !slices.Contains(strings.Fields(string(known)), platform) {
			return fmt.Errorf("unknown platform %q; a release has %s", platform, strings.Join(released, ", "))
		}
	}
	return nil
}

// tree is the source that the packages are made from.
type tree struct {
	version string    // with the commit, so that a later one is newer for dpkg
	time    time.Time // of all files
}

// describe reads which commit the programs say they are from.
func describe(p *programs) (*tree, error) {
	c := release.CommitOf(p.info[0])
	t := &tree{time: c.Time, version: release.Version}
	if c.Revision != "" {
		t.version += fmt.Sprintf("+%s.%.7s", c.Time.Format("20060102150405"), c.Revision)
	} else {
		t.time = release.Undated
		fmt.Fprintln(os.Stderr, "packaging: this is no checkout that git can read; the packages name no commit")
	}
	if c.Changed {
		t.version += ".changed"
		fmt.Fprintln(os.Stderr, "packaging: not everything is committed; the packages say so in their version")
	}
	if p.verbs {
		t.version += ".verbs"
	}
	if epoch := os.Getenv("SOURCE_DATE_EPOCH"); epoch != "" {
		seconds, err := strconv.ParseInt(epoch, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
		}
		t.time = time.Unix(seconds, 0).UTC()
	}
	return t, nil
}

const sumsName = "SHA256SUMS"

// removeOld removes earlier packages, and nothing else.
func removeOld(out string) error {
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	for _, pattern := range []string{"exchange-*.tar.gz", "exchange_*.deb", sumsName} {
		old, err := filepath.Glob(filepath.Join(out, pattern))
		if err != nil {
			return err
		}
		for _, file := range old {
			if err := os.Remove(file); err != nil {
				return err
			}
		}
	}
	return nil
}

func write(path string, pack func() ([]byte, error)) error {
	data, err := pack()
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	fmt.Printf("%s  %.1f MB\n", path, float64(len(data))/1e6)
	return os.WriteFile(path, data, 0o644)
}

// writeSums writes what `sha256sum -c` reads.
func writeSums(out string, names []string) error {
	slices.Sort(names)
	var sums strings.Builder
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(out, name))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(data), name)
	}
	return os.WriteFile(filepath.Join(out, sumsName), []byte(sums.String()), 0o644)
}
