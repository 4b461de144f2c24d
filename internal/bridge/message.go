package bridge

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// kinds is a set of kinds of messages. Each kind has subjects of its own.
type kinds uint8

const (
	kindTrades kinds = 1 << iota
	kindOrders
	kindPhases
	kindDays
	kindReference
	kindLedger
	// allKinds also has those of later versions.
	allKinds kinds = 255
)

// KindNames are the words behind Options.Subject, in the order of the kinds.
var KindNames = []string{"trades", "orders", "phases", "days", "reference", "ledger"}

func parseKinds(names []string) (set kinds, _ error) {
	for _, name := range names {
		i := slices.Index(KindNames, name)
		if i < 0 {
			return 0, usagef("--only %q: choose from %s", name, strings.Join(KindNames, ", "))
		}
		set |= 1 << i
	}
	if set == 0 || len(set.names()) == len(KindNames) {
		set = allKinds
	}
	return set, nil
}

func (k kinds) names() (names []string) {
	for i, name := range KindNames {
		if k&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// position is the place of a message in the log. The zero position is before all messages.
type position struct {
	entry uint64
	// command counts all commands of the log, event the events of the command, and part the
	// messages of the event. They do not depend on which kinds are published.
	command     uint64
	event, part int
	// chain is the log's checksum behind the entry, and time the market's time there, ns. They tell
	// whether two positions are of the same log.
	chain uint32
	time  int64
}

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.entry, q.entry), cmp.Compare(p.command, q.command), cmp.Compare(p.event, q.event),
		cmp.Compare(p.part, q.part))
}

// contradicts tells whether the two positions cannot be of one log. The time shows that long before
// a shorter log reaches the entry of q.
func (p position) contradicts(q position) bool {
	return p.entry == q.entry && p.chain != q.chain || p.entry < q.entry && p.time > q.time
}

// positionHeader has a message's position and the stream's kinds, as numbers behind a format.
const (
	positionHeader = "Exchange-Position"
	positionFormat = "1"
)

func (p position) appendHeader(b []byte, of kinds) []byte {
	b = append(b, positionFormat...)
	for _, n := range [...]uint64{p.entry, p.command, uint64(p.event), uint64(p.part), uint64(p.chain), uint64(p.time), uint64(of)} {
		b = strconv.AppendUint(append(b, ' '), n, 10)
	}
	return b
}

func parseHeader(text string) (p position, of kinds, err error) {
	_, err = fmt.Sscanf(text, positionFormat+" %d %d %d %d %d %d %d", &p.entry, &p.command, &p.event, &p.part, &p.chain, &p.time, &of)
	return p, of, err
}

// message is what the stream gets. Without a subject it only marks an entry that has no messages,
// so that the publisher sees every entry.
type message struct {
	position
	subject, key string
	body         []byte
}

// noName ends the subject of an event without a listed instrument.
const noName = "_"

// token writes a name as one word of a subject. Different names give different words.
func token(name string) string {
	switch name {
	case "":
		return noName
	case noName:
		return "%5F"
	}
	var b strings.Builder
	for _, c := range []byte(name) {
		if c <= ' ' || c > '~' || strings.IndexByte(".*>%", c) >= 0 {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}
