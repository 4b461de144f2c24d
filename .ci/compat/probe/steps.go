package main

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/internal/config"
)

// stepPrefix begins the line which says that a step has succeeded.
const stepPrefix = "step "

const (
	// A baseline repeats the last steps baselineRounds times, a check up to checkRounds times.
	baselineRounds, checkRounds = 2, 15
	roundPause                  = 500 * time.Millisecond
)

// runSteps runs the steps, and returns the steps that failed.
func (d *demo) runSteps(steps string, complete func() bool) (failed []string) {
	run := func(block string) (failed []string) {
		for step := range strings.Lines(block) {
			step = strings.TrimSpace(step)
			if step == "" || step[0] == '#' {
				continue
			}
			if err := d.run(step); err != nil {
				failed = append(failed, fmt.Sprintf("  %s: %.200s", step, strings.Join(strings.Fields(err.Error()), " ")))
			} else if complete != nil {
				d.seen.add(stepPrefix + step)
			}
		}
		return failed
	}
	once, repeated, _ := strings.Cut(steps, "\nrepeat\n")
	failed = run(once)
	for round := 1; ; round++ {
		d.values["round"] = strconv.Itoa(round)
		last := run(repeated)
		if complete == nil && round == baselineRounds || complete != nil && (complete() || round == checkRounds) {
			return slices.Concat(failed, last)
		}
		time.Sleep(roundPause)
	}
}

func (d *demo) run(step string) error {
	verb, written, _ := strings.Cut(step, " ")
	rest := strings.ReplaceAll(os.Expand(written, func(name string) string { return d.values[name] }), `\n`, "\n")
	first, more, _ := strings.Cut(rest, " ")
	switch verb {
	case "exchange":
		return d.command(commandName.FindString(step), strings.Fields(rest), "")
	case "client":
		return d.command("exchange client", []string{"client", "--dir", d.values["dir"], "--sender", first}, more+"\n")
	case "GET", "HEAD", "POST", "PATCH", "DELETE":
		return d.request(verb+" "+routeName.FindString(written), verb, first, more)
	case "socket":
		return d.subscribe(first, more)
	case "nats":
		return d.readNATS()
	case "read":
		text, err := os.ReadFile(first)
		d.last = d.seen.addJSON("file "+written, text)
		return err
	case "keep":
		object, _ := d.last.(map[string]any)
		value, has := object[more]
		d.values[first] = fmt.Sprint(value)
		if !has {
			return fmt.Errorf("the last answer has no key %s", more)
		}
		return nil
	}
	panic("steps.txt: unknown step " + step)
}

// An answer is named after the words of its command, or after its path and first parameter if that
// chooses the kind of answer.
var (
	commandName = regexp.MustCompile(`^exchange( [a-z][a-z-]*)+`)
	routeName   = regexp.MustCompile(`^[^? ]*(\?level=\d)?`)
)

func (d *demo) command(name string, args []string, input string) error {
	ctx, cancel := context.WithTimeout(d.ctx, timeout)
	defer cancel()
	c := exec.CommandContext(ctx, d.program, args...)
	var stderr bytes.Buffer
	c.Stdin, c.Stderr = strings.NewReader(input), &stderr
	output, err := c.Output()
	d.last = d.seen.addJSON(name, output)
	if err != nil && d.last == nil {
		return fmt.Errorf("%w: %s", err, &stderr)
	}
	return nil
}

// request sends a change to the leader, and a GET to every replica: they may show different keys.
func (d *demo) request(name, method, target, body string) error {
	if method == "GET" {
		var errs []error
		for _, replica := range d.file.Replicas {
			errs = append(errs, d.requestAt(replica.HTTP, name, method, target, body))
		}
		if slices.Contains(errs, nil) {
			return nil
		}
		return errs[0]
	}
	for tries := 20; ; tries-- {
		leader, err := d.leader()
		if err == nil {
			err = d.requestAt(leader, name, method, target, body)
		}
		if refused, is := err.(*refusal); !is || !refused.passes() || tries == 0 {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// refusal is an answer that shows nothing of a route: it is unknown, or cannot serve now.
type refusal struct {
	status int
	body   []byte
}

func (r *refusal) Error() string { return fmt.Sprintf("%d %s", r.status, r.body) }

// passes reports whether the request may succeed when cluster.json names the new leader.
func (r *refusal) passes() bool {
	return r.status == http.StatusServiceUnavailable || r.status == http.StatusConflict
}

func (d *demo) requestAt(address, name, method, target, body string) error {
	request, err := http.NewRequestWithContext(d.ctx, method, "http://"+address+target, strings.NewReader(body))
	if err != nil {
		return err
	}
	if strings.HasPrefix(target, "/v1/") || target == "/" {
		request.Header.Set(config.TokenHeader, d.token)
	} else if len(d.file.Keys) > 0 {
		login := d.file.Keys[0].login(method, target, body)
		request.Header.Set("CB-ACCESS-KEY", login["key"])
		request.Header.Set("CB-ACCESS-PASSPHRASE", login["passphrase"])
		request.Header.Set("CB-ACCESS-TIMESTAMP", login["timestamp"])
		request.Header.Set("CB-ACCESS-SIGN", login["signature"])
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	switch status := response.StatusCode; status {
	case http.StatusOK:
	case http.StatusBadRequest, http.StatusGone: // the route exists
		if d.wanted.has(name+": is answered") && !d.wanted.has(name+" refused: is answered") {
			return &refusal{status, text}
		}
		name += " refused"
	default:
		return &refusal{status, text}
	}
	d.seen.add(name + ": is answered")
	if target == "/metrics" {
		d.seen.addMetrics(string(text))
	} else if target != "/openapi.json" && strings.Contains(response.Header.Get("Content-Type"), "json") {
		d.last = d.seen.addJSON(name, text)
	}
	return nil
}

type apiKey struct{ Key, Secret, Passphrase string }

// login returns the fields that sign a request, by their names in a subscription.
func (k apiKey) login(method, target, body string) map[string]string {
	now := strconv.FormatInt(time.Now().Unix(), 10)
	secret, _ := base64.StdEncoding.DecodeString(k.Secret)
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(now + method + target + body))
	return map[string]string{"key": k.Key, "passphrase": k.Passphrase, "timestamp": now,
		"signature": base64.StdEncoding.EncodeToString(mac.Sum(nil))}
}
