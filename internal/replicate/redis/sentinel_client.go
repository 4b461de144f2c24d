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
	id   int
	// atOwnPort is set if the client has connected to the address sentinel.
	atOwnPort bool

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
	c.id = int(c.lastClientID.Add(1))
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
		return c.send(c.query(words, c.atOwnPort))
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
		return c.send(c.hello(words[1:]))
	case "CLIENT":
		return c.send(c.client(words[1:]))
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

// hello answers HELLO. It accepts any login, as AUTH does.
func (c *sentinelClient) hello(arguments []string) any {
	if len(arguments) > 0 {
		if arguments[0] != "2" && arguments[0] != "3" {
			return errReply("NOPROTO unsupported protocol version")
		}
		c.resp3 = arguments[0] == "3"
	}
	protocol := map[bool]int{false: 2, true: 3}[c.resp3]
	return fields{"server", "redis", "version", "7.0.0", "proto", protocol, "id", c.id, "mode", "sentinel",
		"modules", []any{}}
}

// client answers CLIENT. Libraries set a connection's options on servers and Sentinels alike. The
// options have no effect here, because there are no keys and no list of clients.
func (c *sentinelClient) client(arguments []string) any {
	if len(arguments) == 0 {
		return errReply("ERR wrong number of arguments for 'client' command")
	}
	switch upper([]byte(arguments[0])) {
	case "ID":
		return c.id
	case "SETNAME", "SETINFO", "CAPA", "TRACKING", "NO-EVICT", "NO-TOUCH":
		return simple("OK")
	}
	return errReply(fmt.Sprintf("ERR unknown subcommand %.64q of CLIENT at a Sentinel", arguments[0]))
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

// announce publishes each master after the given one. Like Redis Sentinel, it then publishes the
// old master as a replica. Some clients, such as node-redis, subscribe only to that second event.
func (c *sentinelClient) announce(last *master, ended <-chan struct{}) {
	for {
		select {
		case <-ended:
			return
		case <-last.replaced:
		}
		now := c.master.Load()
		old := cmp.Or(last.id, now.id)
		c.publish(switchChannel, c.switched(old, now.id))
		if old != now.id {
			c.publish(replicaChannel, c.demoted(old, now.id))
		}
		last = now
	}
}

// publish sends a message for each subscription that matches the channel.
func (c *sentinelClient) publish(channel, text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.channels[channel] {
		c.send(message{"message", channel, text})
	}
	for pattern := range c.patterns {
		// Redis allows a plain hyphen at the start of a class, and path.Match does not.
		if matches, _ := path.Match(strings.ReplaceAll(pattern, "[-", `[\-`), channel); matches {
			c.send(message{"pmessage", pattern, channel, text})
		}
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
