package redis

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

// sentinelClient is a connection on which this replica answers like a Sentinel.
type sentinelClient struct {
	*sentinel
	conn net.Conn
	in   []byte

	mu                 sync.Mutex // held while an answer or a message is made and written
	resp3              bool
	channels, patterns map[string]bool
}

// Answers are strings, ints, nil, []any, errReply, and these.
type (
	simple  string
	fields  []any // names and values in turn
	message []any // to a subscriber
)

const (
	maxSubscriptions = 256
	// sentinelPatience bounds the wait for a client that does not read.
	sentinelPatience = 10 * time.Second
)

// serve answers until the client goes, or sends something that no client of a Sentinel does.
func (c *sentinelClient) serve() {
	c.channels, c.patterns = map[string]bool{}, map[string]bool{}
	ended := make(chan struct{})
	defer close(ended)
	go c.announce(c.master.Load(), ended)
	var h head
	for b := make([]byte, maxGreeting); ; {
		for len(c.in) > 0 && h.read(c.in, func([][]byte) bool { return true }) {
			if h.mistake != nil || h.long || h.count > 0 && !c.execute(texts(h.words)) {
				return
			}
			c.in = c.in[h.size:]
		}
		if len(c.in) > maxLine {
			return
		}
		n, err := c.conn.Read(b)
		if err != nil {
			return
		}
		c.in = append(c.in, b[:n]...)
	}
}

// execute answers a command; false: the connection ends.
func (c *sentinelClient) execute(words []string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch name := upper([]byte(words[0])); name {
	case "SENTINEL":
		return c.send(c.query(words))
	case "SUBSCRIBE", "UNSUBSCRIBE":
		return c.subscribe(c.channels, strings.ToLower(name), words[1:])
	case "PSUBSCRIBE", "PUNSUBSCRIBE":
		return c.subscribe(c.patterns, strings.ToLower(name), words[1:])
	case "PING":
		if c.subscriptions() > 0 && !c.resp3 {
			return c.send([]any{"pong", strings.Join(words[1:], "")})
		}
		if len(words) > 1 {
			return c.send(words[1])
		}
		return c.send(simple("PONG"))
	case "HELLO":
		if len(words) > 1 {
			c.resp3 = words[1] == "3"
		}
		protocol := map[bool]int{false: 2, true: 3}[c.resp3]
		return c.send(fields{"server", "redis", "version", "7.0.0", "proto", protocol, "mode", "sentinel", "modules", []any{}})
	case "INFO":
		return c.send(c.info())
	case "ROLE":
		return c.send([]any{"sentinel", []any{c.cfg.Cluster}})
	case "QUIT":
		c.send(simple("OK"))
		return false
	case "AUTH": // nothing here needs a login
		return c.send(simple("OK"))
	}
	return c.send(errReply(fmt.Sprintf("ERR unknown command %.64q: this connection has asked for a Sentinel; "+
		"use another one for data", words[0])))
}

func (c *sentinelClient) subscriptions() int { return len(c.channels) + len(c.patterns) }

// subscribe executes the four commands that change subscriptions.
func (c *sentinelClient) subscribe(set map[string]bool, command string, names []string) bool {
	ends := strings.Contains(command, "unsub")
	if ends && len(names) == 0 {
		names = slices.Sorted(maps.Keys(set))
		if len(names) == 0 {
			return c.send(message{command, nil, c.subscriptions()})
		}
	}
	if !ends && (len(names) == 0 || c.subscriptions()+len(names) > maxSubscriptions ||
		slices.ContainsFunc(names, func(name string) bool { return len(name) > maxGreeting })) {
		return c.send(errReply(fmt.Sprintf("ERR a Sentinel's connection takes 1 to %d short subscriptions", maxSubscriptions)))
	}
	for _, name := range names {
		set[name] = true
		if ends {
			delete(set, name)
		}
		if !c.send(message{command, name, c.subscriptions()}) {
			return false
		}
	}
	return true
}

// announce sends a message for each master after the given one.
func (c *sentinelClient) announce(last *master, ended <-chan struct{}) {
	for {
		select {
		case <-ended:
			return
		case <-last.replaced:
		}
		now := c.master.Load()
		text := c.switched(cmp.Or(last.id, now.id), now.id)
		last = now
		c.mu.Lock()
		if c.channels[switchChannel] {
			c.send(message{"message", switchChannel, text})
		}
		for pattern := range c.patterns {
			if matches, _ := path.Match(pattern, switchChannel); matches {
				c.send(message{"pmessage", pattern, switchChannel, text})
			}
		}
		c.mu.Unlock()
	}
}

// send writes an answer, and closes the connection if it cannot.
func (c *sentinelClient) send(answer any) bool {
	_ = c.conn.SetWriteDeadline(time.Now().Add(sentinelPatience))
	_, err := c.conn.Write(c.appendAnswer(nil, answer))
	if err != nil {
		c.conn.Close()
	}
	return err == nil
}

func (c *sentinelClient) appendAnswer(dst []byte, answer any) []byte {
	var all []any
	kind, perElement := '*', 1
	switch a := answer.(type) {
	case nil:
		if c.resp3 {
			return append(dst, "_\r\n"...)
		}
		return append(dst, "*-1\r\n"...)
	case simple:
		return fmt.Appendf(dst, "+%s\r\n", a)
	case errReply:
		return fmt.Appendf(dst, "-%s\r\n", string(a))
	case int:
		return fmt.Appendf(dst, ":%d\r\n", a)
	case string:
		return fmt.Appendf(dst, "$%d\r\n%s\r\n", len(a), a)
	case []any:
		all = a
	case fields:
		all = a
		if c.resp3 {
			kind, perElement = '%', 2
		}
	case message:
		all = a
		if c.resp3 {
			kind = push
		}
	}
	dst = fmt.Appendf(dst, "%c%d\r\n", kind, len(all)/perElement)
	for _, element := range all {
		dst = c.appendAnswer(dst, element)
	}
	return dst
}
