package memcached

import (
	"bufio"
	"encoding/base64"
	"slices"
	"strings"
)

// metaRequest is what the answer to mg, ms, md or ma depends on.
type metaRequest struct {
	name  string
	flags []string // in the client's order, which is that of the answer
	// longOpaque: the flags end before an opaque token that is too long. memcached notices that
	// while it answers mg or ma, so the command and the flags before the token take effect.
	longOpaque bool
}

func (m *metaRequest) has(flag byte) bool {
	return slices.ContainsFunc(m.flags, func(f string) bool { return f[0] == flag })
}

const (
	badToken      = "CLIENT_ERROR bad token in command line format"
	opaqueTooLong = "CLIENT_ERROR opaque token too long"
)

// readMeta reads mg, ms, md and ma.
func readMeta(in *bufio.Reader, words []string) (request, error) {
	name, flags := words[0], words[2:]
	switch {
	case len(words[1]) > maxKey, name == "ms" && len(flags) == 0:
		return answerWith(badFormat), nil
	case len(words) > maxMetaWords && name == "mg":
		return answerWith("CLIENT_ERROR options flags are too long"), nil
	case len(words) > maxMetaWords:
		return answerWith("CLIENT_ERROR options flags too long"), nil
	case name != "ms":
		return parseMeta(name, words[1], flags), nil
	}
	size, ok := parseSize(flags[0])
	if !ok {
		return answerWith(badFormat), nil
	}
	r := parseMeta(name, words[1], flags[1:])
	if r.action == actionAnswer {
		_, err := in.Discard(size + 2)
		return r, err
	}
	return readValue(in, r, size, true)
}

func parseMeta(name, key string, flags []string) request {
	r := request{action: actionMeta, change: change{key: key, delta: 1}, meta: metaRequest{name: name, flags: flags}}
	c, m := &r.change, &r.meta
	letter, fault := parseMetaFlags(flags, c)
	if fault != "" && (name == "md" || name == "ma") {
		fault = "CLIENT_ERROR invalid or duplicate flag"
	}
	if fault != "" {
		return answerWith(fault)
	}
	for _, f := range flags {
		if strings.IndexByte("REIhl", f[0]) >= 0 || f[0] == 'N' && name != "ma" {
			return answerWith("CLIENT_ERROR the flag " + f[:1] + " is not replicated")
		}
	}
	var ok bool
	c.mode, ok = metaMode(name, letter, m.has('C'))
	if !ok {
		return answerWith("CLIENT_ERROR invalid mode for " + name + " M token")
	}
	c.creates = m.has('N')
	if i := slices.IndexFunc(flags, func(f string) bool { return f[0] == 'O' && len(f) > maxOpaque }); i >= 0 {
		if name == "ms" || name == "md" {
			return answerWith(opaqueTooLong)
		}
		m.flags, m.longOpaque = flags[:i], true
	}
	c.exptime, c.expires = exptimeAfter(m.flags, false)
	c.initialExptime, _ = exptimeAfter(m.flags, true)
	c.needsID = m.has('c')
	return r
}

// parseMetaFlags checks all flags, reads their numbers into the change, and decodes its key.
// letter is that of the flag M; fault is the answer if a flag is wrong.
func parseMetaFlags(flags []string, c *change) (letter byte, fault string) {
	var seen [127]bool
	for _, f := range flags {
		if int(f[0]) >= len(seen) || seen[f[0]] {
			return 0, "CLIENT_ERROR duplicate flag"
		}
		seen[f[0]] = true
		token, ok, why := f[1:], true, badToken
		switch f[0] {
		case 'b':
			key, err := base64.StdEncoding.DecodeString(c.key)
			c.key = string(key)
			ok, why = err == nil && len(key) > 0, "CLIENT_ERROR error decoding key"
		case 'c', 'f', 'h', 'k', 'l', 'q', 's', 't', 'u', 'v', 'E', 'I', 'L', 'O', 'P':
		case 'N', 'R', 'T':
			_, ok = parseSigned(token)
		case 'C':
			c.id, ok = parseUnsigned(token)
		case 'D':
			c.delta, ok = parseUnsigned(token)
			why = "CLIENT_ERROR invalid numeric delta value"
		case 'J':
			c.initial, ok = parseUnsigned(token)
			why = "CLIENT_ERROR invalid numeric initial value"
		case 'F':
			var n uint64
			n, ok = parseUnsigned(token)
			c.flags, why = uint32(n), fault
			if why == "" {
				why = badFormat
			}
		case 'M':
			ok, why = len(token) == 1, "CLIENT_ERROR incorrect length for M token"
			if ok {
				letter = token[0]
			}
		default:
			return 0, "CLIENT_ERROR invalid flag"
		}
		if !ok {
			fault = why
		}
	}
	return letter, fault
}

var (
	setModes   = map[byte]mode{0: modeSet, 'S': modeSet, 'E': modeAdd, 'R': modeReplace, 'A': modeAppend, 'P': modePrepend}
	countModes = map[byte]mode{0: modeIncrement, 'I': modeIncrement, '+': modeIncrement, 'D': modeDecrement, '-': modeDecrement}
)

// metaMode returns what a command does, given the letter of its flag M, and whether it has an id.
func metaMode(name string, letter byte, hasID bool) (m mode, ok bool) {
	switch {
	case name == "mg":
		return modeTouch, true
	case name == "md" && hasID:
		return modeDeleteIfSame, true
	case name == "md":
		return modeDelete, true
	case name == "ma":
		m, ok = countModes[letter]
		return m, ok
	}
	m, ok = setModes[letter]
	if hasID && (m == modeSet || m == modeReplace) {
		m = modeSwap
	}
	return m, ok
}

// exptimeAfter returns the expiry that some checked flags give an item, if they give it one. The
// flag N counts only for an item that the command creates.
func exptimeAfter(flags []string, created bool) (exptime int32, set bool) {
	for _, f := range flags {
		if f[0] == 'T' || f[0] == 'N' && created {
			exptime, set = parseSigned(f[1:])
		}
	}
	return exptime, set
}
