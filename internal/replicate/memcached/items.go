package memcached

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// copied is the state of a memcached on its way to another replica: the number of commands, and a
// set for each item.
type copied struct {
	server   *server
	commands uint64
	executed uint64 // what memcached must have executed before
}

func (c *copied) WriteTo(w io.Writer) (n int64, err error) {
	if err := c.server.feed.wait(context.Background(), c.executed); err != nil {
		return 0, err
	}
	first, err := w.Write(binary.LittleEndian.AppendUint64(nil, c.commands))
	n = int64(first)
	if err != nil {
		return n, err
	}
	var framed []byte
	err = c.server.items(func(i *item) error {
		framed = i.appendWithLength(framed[:0], kindSet)
		k, err := w.Write(framed)
		n += int64(k)
		return err
	})
	return n, err
}

// itemsAtOnce is how many items are asked for before the first answer is read.
const itemsAtOnce = 256

// items gives all items that memcached has. Those that change meanwhile may be given as they were
// before or after that, or not at all.
func (s *server) items(each func(*item) error) error {
	found, err := s.listItems()
	if err != nil {
		return err
	}
	conn, err := s.connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	b := newBackend(conn, &s.clock)
	for some := range slices.Chunk(found, itemsAtOnce) {
		var request []byte
		for _, i := range some {
			request = appendRead(request, i.key, true, false)
		}
		if _, err := conn.Write(request); err != nil {
			return err
		}
		for _, i := range some {
			p, err := b.receive(i.key)
			p.expiry = i.expiry
			if err == nil && p.there {
				err = each(&p.item)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// errBusy: memcached is still ending the previous listing, or is enlarging its hash table.
var errBusy = errors.New("memcached is busy")

const listTimeout = 10 * time.Second // for errBusy to pass

// listItems returns the keys and expiries of all items.
func (s *server) listItems() ([]item, error) {
	s.listing.Lock()
	defer s.listing.Unlock()
	for until := time.Now().Add(listTimeout); ; time.Sleep(5 * time.Millisecond) {
		all, err := s.dump()
		if err == nil {
			return all, nil
		}
		if err != errBusy || time.Now().After(until) {
			return nil, fmt.Errorf("list the items of memcached: %w", err)
		}
	}
}

// dump walks the server's hash table. A walk of its LRU lists would miss or repeat items that
// clients use meanwhile, but early releases of 1.6 have no other.
func (s *server) dump() (all []item, err error) {
	conn, err := s.connect()
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	b := newBackend(conn, &s.clock)
	_, err = io.WriteString(conn, "lru_crawler metadump hash\r\n")
	for err == nil {
		var line string
		var words []string
		line, words, err = b.readWords()
		switch {
		case err != nil:
		case line == "END":
			return all, nil
		case words[0] == "BADCLASS":
			_, err = io.WriteString(conn, "lru_crawler metadump all\r\n")
		case words[0] == "BUSY", strings.HasPrefix(line, "ERROR locked"):
			err = errBusy
		default:
			i, ok := parseListed(words)
			all = append(all, i)
			if !ok {
				err = unexpected(line)
			}
		}
	}
	return nil, err
}

// parseListed reads a line of the listing.
func parseListed(words []string) (i item, ok bool) {
	for _, word := range words {
		var err error
		switch name, value, _ := strings.Cut(word, "="); name {
		case "key":
			i.key, err = url.PathUnescape(value)
		case "exp":
			i.expiry, err = strconv.ParseInt(value, 10, 64)
		}
		if err != nil {
			return i, false
		}
	}
	i.expiry = max(i.expiry, 0) // -1: never
	return i, validKey(i.key)
}
