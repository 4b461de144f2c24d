package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"exchange/internal/config"
)

const (
	// timeout bounds a start, a step, and the search for a leader.
	timeout = time.Minute
	// lifetime ends a demo whose probe was killed.
	lifetime = "10m"
)

// demo is a running demo without sample traders, so that only the steps change its market.
type demo struct {
	program string
	// wanted has the lines of the baseline that is checked, if any.
	seen, wanted *lineSet
	// values are the variables of the steps.
	values map[string]string
	// last is the last JSON value of the previous step.
	last any
	// ctx is done when the demo ends.
	ctx  context.Context
	file clusterFile
	// token is the first replica's, and is the login for the operators' routes.
	token string
}

// clusterFile is the demo's cluster.json.
type clusterFile struct {
	Cluster  string
	Leader   int
	Replicas []struct{ HTTP string }
	Keys     []apiKey `json:"api_keys"`
	NATS     string
}

// probeDemo starts a demo, runs the steps, and returns those that failed. complete reports whether
// all that is wanted was seen; it is nil for a baseline.
func probeDemo(program, steps string, seen, wanted *lineSet, complete func() bool) (failed []string, err error) {
	work, err := os.MkdirTemp("", "compat")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	d := &demo{program: program, seen: seen, wanted: wanted, ctx: ctx,
		values: map[string]string{"work": work, "dir": filepath.Join(work, "demo")}}

	// The long heartbeat keeps the leader on a busy host.
	args := []string{"demo", "--dir", d.values["dir"], "--traders", "0", "--durability", "memory",
		"--heartbeat", "100ms", "--for", lifetime, "--nats"}
	output, err := os.Create(filepath.Join(work, "output"))
	if err != nil {
		return nil, err
	}
	defer output.Close()
	process := exec.CommandContext(ctx, program, args...)
	process.Stdout, process.Stderr, process.WaitDelay = output, output, timeout
	process.Cancel = func() error { return process.Process.Signal(os.Interrupt) }
	if err := process.Start(); err != nil {
		return nil, err
	}
	ended := make(chan struct{})
	go func() {
		_ = process.Wait()
		close(ended)
	}()
	defer func() {
		stop()
		<-ended
	}()
	if err := d.awaitStart(output.Name(), ended); err != nil {
		return nil, err
	}
	first := config.Config{Cluster: d.file.Cluster, Dir: d.values["dir"], ID: 1}
	d.token = first.Token()
	return d.runSteps(steps, complete), nil
}

// readyText is a part of what a demo prints when it is ready.
const readyText = "Ctrl-C"

// awaitStart waits until the demo is ready.
func (d *demo) awaitStart(outputFile string, ended <-chan struct{}) error {
	for deadline := time.After(timeout); ; {
		output, _ := os.ReadFile(outputFile)
		if bytes.Contains(output, []byte(readyText)) {
			text, err := os.ReadFile(filepath.Join(d.values["dir"], "cluster.json"))
			if err != nil {
				return err
			}
			return json.Unmarshal(text, &d.file)
		}
		select {
		case <-time.After(50 * time.Millisecond):
			continue
		case <-ended:
		case <-deadline:
		}
		output, _ = os.ReadFile(outputFile)
		return fmt.Errorf("the demo has not started; it printed:\n%s", output)
	}
}

// leader returns the HTTP address of the leader, as cluster.json names it. So the steps go on after
// a break of the status route.
func (d *demo) leader() (string, error) {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		var now clusterFile
		text, _ := os.ReadFile(filepath.Join(d.values["dir"], "cluster.json"))
		if json.Unmarshal(text, &now) == nil && now.Leader > 0 && now.Leader <= len(now.Replicas) {
			return now.Replicas[now.Leader-1].HTTP, nil
		}
	}
	return "", errors.New("cluster.json names no leader")
}

var client = &http.Client{Timeout: timeout, Transport: &http.Transport{}} // without a proxy
