package main

import (
	"fmt"
	"os"
	"slices"
)

const (
	// newHost is the member id of the host that replaces the last founder. The clients list its
	// address from their start, because an engine reads its settings only once.
	newHost = founders + 1
	// turnsAtMost limits how often the drill tries to bring both engines to the new host.
	turnsAtMost = 3
)

// loseHosts kills each host in turn, replaces one, and kills each in turn again. An engine goes to
// the next address in its list, so the clients gather at the host that is killed next.
func (t *trading) loseHosts(c *installed) error {
	lost := c.hosts[founders-1]
	if _, err := t.killInTurn(c, []*host{lost, c.hosts[0], c.hosts[1]}); err != nil {
		return err
	}
	if _, err := t.tradeWithout(lost); err != nil {
		return err
	}
	if err := c.replace(lost, newHost); err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "host %d has replaced host %d\n", newHost, lost.id)
	// An engine that refused the new host's certificate would trade at the other hosts unnoticed.
	for range turnsAtMost {
		moved, err := t.killInTurn(c, c.hosts)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(t.running, func(c *client) bool { return moved[c.engine] == 0 }) {
			return nil
		}
	}
	return fmt.Errorf("an engine has never logged on at host %d", newHost)
}

// killInTurn kills each host, and boots it again when all clients have traded without it. It
// returns the result of tradeWithout for the last host.
func (t *trading) killInTurn(c *installed, hosts []*host) (moved map[string]int, err error) {
	for _, h := range hosts {
		if _, err := waitLeader(c, 0); err != nil {
			return nil, err
		}
		moved, err = t.tradeWithout(h)
		if err != nil {
			return nil, err
		}
		if err := h.boot(c.exchange); err != nil {
			return nil, err
		}
	}
	_, err = waitLeader(c, 0)
	return moved, err
}

// tradeWithout kills a host, and waits until all clients trade. It returns how many clients of each
// engine had to log on again.
func (t *trading) tradeWithout(h *host) (map[string]int, error) {
	before, err := t.awaitTrading()
	if err != nil {
		return nil, err
	}
	h.kill()
	after, err := t.awaitTrading()
	if err != nil {
		return nil, fmt.Errorf("without host %d: %w", h.id, err)
	}
	moved := map[string]int{}
	for i, c := range t.running {
		if after[i].Logons > before[i].Logons {
			moved[c.engine]++
		}
	}
	fmt.Fprintf(os.Stderr, "host %d is killed; clients that went to another host: %v\n", h.id, moved)
	return moved, nil
}
