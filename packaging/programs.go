package main

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

var programNames = []string{"exchange", "replicate"}

// profile guides the compiler's optimisation; `make profile` records it. A plain `go build` does
// not use it, since that would compile the standard library again.
const profile = "packaging/exchange.pgo"

// programs are those of one platform.
type programs struct {
	system, arch string
	dir          string
	verbs        bool                   // they have the transport verbs, and need libc and libibverbs
	info         []*buildinfo.BuildInfo // of each
}

// build makes the programs without C, so that they run on any Linux of their processor, and with
// the time zones that [day] may name. The oldest processors of the architecture can run them.
// With verbs the programs are linked against the C libraries of this host.
func build(work, platform string, verbs bool) (*programs, error) {
	system, arch, _ := strings.Cut(platform, "/")
	p := &programs{system: system, arch: arch, verbs: verbs, dir: filepath.Join(work, system+"-"+arch)}
	if err := os.MkdirAll(p.dir, 0o755); err != nil {
		return nil, err
	}
	tags, cgo := "timetzdata", "0"
	if verbs {
		tags, cgo = "timetzdata,verbs", "1"
	}
	args := []string{
		"build", "-trimpath", "-buildvcs=" + strconv.FormatBool(inCheckout()), "-tags=" + tags, "-ldflags=-s -w",
		"-pgo=" + profile, "-o", p.dir + string(filepath.Separator),
	}
	for _, name := range programNames {
		args = append(args, "./cmd/"+name)
	}
	c := exec.Command("go", args...)
	c.Env = append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED="+cgo,
		"GOAMD64=v1", "GOARM64=v8.0", "GOFLAGS=", "GOEXPERIMENT=")
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	if err := c.Run(); err != nil {
		return nil, fmt.Errorf("build for %s: %w", platform, err)
	}
	for _, name := range programNames {
		info, err := buildinfo.ReadFile(filepath.Join(p.dir, name))
		if err != nil {
			return nil, err
		}
		p.info = append(p.info, info)
	}
	return p, nil
}

// inCheckout tells whether git knows the commit.
func inCheckout() bool { return exec.Command("git", "rev-parse", "HEAD").Run() == nil }

func command(name string, args ...string) error {
	c := exec.Command(name, args...)
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	if err := c.Run(); err != nil {
		return fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return nil
}
