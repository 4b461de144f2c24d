package main

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

//go:embed java/*.java
var javaSources embed.FS

// build compiles the client, and the programs of the chosen contestants.
func (c *comparison) build(ctx context.Context) error {
	for _, program := range []string{"java", "javac"} {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%s is not in $PATH; install a JDK 17 or later (Debian: default-jdk-headless)", program)
		}
	}
	var disk unix.Statfs_t
	if unix.Statfs(c.dir, &disk) == nil && disk.Type == unix.TMPFS_MAGIC {
		c.progress("warning: %s is in memory, where a sync costs nothing; set $TMPDIR", os.TempDir())
	}
	c.progress("building")
	if err := c.buildJava(ctx); err != nil {
		return err
	}
	root, err := c.tool(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "exchange")
	if err != nil {
		return fmt.Errorf("the source was not found; run this program in consensus/peers/aeron: %w", err)
	}
	if slices.Contains(c.contestants, "library") || slices.Contains(c.contestants, "machine") {
		module := filepath.Join(root, "consensus/peers/aeron")
		if _, err := c.tool(ctx, "go", "build", "-C", module, "-o", c.dir, "./smallbook"); err != nil {
			return err
		}
	}
	switch {
	case !slices.Contains(c.contestants, "exchange"):
	case c.exchange != "":
		if _, err := exec.LookPath(c.exchange); err != nil {
			return fmt.Errorf("--exchange names no program: %w", err)
		}
	default:
		c.exchange = filepath.Join(c.dir, "exchange")
		_, err = c.tool(ctx, "go", "build", "-C", root, "-o", c.exchange, "./cmd/exchange")
	}
	return err
}

func (c *comparison) buildJava(ctx context.Context) error {
	if err := os.CopyFS(c.dir, javaSources); err != nil {
		return err
	}
	sources := filepath.Join(c.dir, "java")
	compile := func(classPath, class string) error {
		_, err := c.tool(ctx, "javac", "-J-XX:-UsePerfData", "-proc:none", "-Xmaxerrs", "1", "-cp", classPath,
			"-sourcepath", sources, "-d", c.dir, filepath.Join(sources, class+".java"))
		return err
	}
	if err := compile(c.dir, "OuchClient"); err != nil || !slices.Contains(c.contestants, "aeron") {
		return err
	}
	if err := compile(c.classPath, "AeronClient"); err != nil {
		return fmt.Errorf("the class path %q lacks a part of Aeron 1.52 (client, driver, archive, cluster) "+
			"or Agrona; give --aeron the file aeron-all-VERSION.jar: %w", c.classPath, err)
	}
	return nil
}

// tool runs a compiler, and returns its output.
func (c *comparison) tool(ctx context.Context, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "GOTMPDIR="+c.dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		err = fmt.Errorf("%s failed:\n%s", program, strings.TrimSpace(string(exit.Stderr)))
	}
	return strings.TrimSpace(string(out)), err
}
