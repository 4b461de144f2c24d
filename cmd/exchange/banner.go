package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/internal/cli/shell"
	"exchange/internal/cluster"
	"exchange/internal/logon"
)

// banner is what a demo says of itself when it takes orders, in 16 lines of 80 columns for three
// replicas: processes and ports, what a client of one's own logs on with, and what to type next.
func banner(dir string, named bool, leader int, serve string, f cluster.File, p paint) []string {
	lines := []string{
		fmt.Sprintf("%d replicas on %s over %s, durability %s; Ctrl-C ends them", len(f.Replicas), hostPart(f.Replicas[0].FIX), f.Provider, f.Durability),
		"directory " + dir,
		p.bold(fmt.Sprintf("%-8s %-8s %-6s %-6s %-6s %-6s", "REPLICA", "PID", "FIX", "OUCH", "ITCH", "HTTP")),
	}
	for _, r := range f.Replicas {
		note := ""
		if r.ID == leader {
			note = p.green(" leads")
		} else if r.NonVoter {
			note = " non-voter"
		}
		lines = append(lines, fmt.Sprintf("%-8d %-8d %-6s %-6s %-6s %-6s", r.ID, r.PID, portPart(r.FIX), portPart(r.OUCH), portPart(r.ITCH), portPart(r.HTTP))+note)
	}
	where := " at any replica's port"
	if serve == logon.ServeLeader {
		where = " at the leader's port"
	}
	lines = append(lines, p.bold("log on with your own client")+where+" (API keys, more: "+cluster.FileName+")")
	const hashedPassword = "(as in the market file)"
	// The sample market's first sessions and accounts are its traders'.
	if len(f.FIXSessions) > 0 && f.Certificate == "" {
		s := f.FIXSessions[max(slices.IndexFunc(f.FIXSessions,
			func(s cluster.Session) bool { return strings.HasPrefix(s.Sender, "CLIENT") }), 0)]
		lines = append(lines, fmt.Sprintf("  FIX.4.4   49=%s 56=%s 553=%s 554=%s", s.Sender, s.Target,
			cmp.Or(s.Username, s.Sender), cmp.Or(s.Password, hashedPassword)))
	}
	if len(f.OUCH) > 0 && f.Certificate == "" {
		a := f.OUCH[max(slices.IndexFunc(f.OUCH,
			func(a cluster.Account) bool { return strings.HasPrefix(a.Username, "OUCH") }), 0)]
		lines = append(lines, fmt.Sprintf("  OUCH 5.0  username %s, password %s", a.Username, cmp.Or(a.Password, hashedPassword)))
	}
	// The last replica is the last to lead, and so to be killed.
	feed := "ws://" + f.Replicas[len(f.Replicas)-1].HTTP + "/ws"
	lines = append(lines, p.explained("  WebSocket "+feed, "market data as JSON, without a login"))
	self, in := self(), ""
	if named {
		in = " --dir " + shell.Word(dir)
	}
	lines = append(lines, p.bold("in another terminal"))
	symbol := "SYMBOL"
	if len(f.Instruments) > 0 && !strings.HasPrefix(f.Instruments[0].Symbol, "-") {
		symbol = shell.Word(f.Instruments[0].Symbol)
	}
	for _, c := range [][2]string{
		{"watch " + symbol, "price levels and trades from the feed"},
		{"top", "the same, together with the replicas"},
		{"status", "the leader, and whether the replicas agree"},
		{"client", "orders by hand"},
	} {
		lines = append(lines, p.explained("  "+self+" "+c[0]+in, c[1]))
	}
	return append(lines, p.explained("  kill -9 PID", "of the leader: another one takes over"))
}

// keyLines has a demo's first API keys, as variables for a shell. A demo on a network shows no
// secrets, because a class may see its screen.
func keyLines(f cluster.File, p paint) []string {
	const shown = 2
	if len(f.APIKeys) == 0 || f.Certificate != "" {
		return nil
	}
	lines := []string{p.bold("trade over REST") + " at the HTTP ports, as a pre-funded firm"}
	for _, k := range f.APIKeys[:min(len(f.APIKeys), shown)] {
		lines = append(lines, fmt.Sprintf("  %s  API_KEY=%s API_SECRET=%s API_PASSPHRASE=%s", k.Participant,
			shell.Word(k.Key), shell.Word(k.Secret), shell.Word(k.Passphrase)))
	}
	return lines
}

// rowsOf is how many rows of a terminal lines take.
func rowsOf(lines []string, columns int) (rows int) {
	for _, line := range lines {
		rows += 1 + max(len(line)-1, 0)/max(columns, 1)
	}
	return rows
}

// explained puts what a command does behind it, if a line has room for both.
func (p paint) explained(command, what string) string {
	const column, width = 38, 80
	if len(command) >= column || column+len(what) > width {
		return command
	}
	return fmt.Sprintf("%-*s", column, command) + p.dim(what)
}

func hostPart(address string) string { return address[:max(strings.LastIndexByte(address, ':'), 0)] }
func portPart(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

// self is how this program is started again.
func self() string {
	if path, err := os.Executable(); err == nil && strings.Contains(path, string(filepath.Separator)+"go-build") {
		return "go run ./cmd/exchange"
	}
	return shell.Word(os.Args[0])
}
