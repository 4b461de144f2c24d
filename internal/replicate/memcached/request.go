package memcached

import (
	"bufio"
	"errors"
	"io"
	"iter"
	"math"
	"strings"
)

// This file and request_meta.go read what clients send. They accept and refuse what memcached
// 1.6.18 does, with the same words, and consume the same bytes: after some errors memcached skips
// the data block, and after others it reads the block as the next command.

// request is a client's command that has been checked.
type request struct {
	action  action
	line    string // the answer of actionAnswer and actionEvict; the command of actionAsk
	noreply bool
	change  change // also the expiry of gat and gats

	keys    string // of actionRetrieve, separated by spaces
	withIDs bool   // gets, gats

	meta metaRequest
}

// action is what a session does with a request.
type action uint8

const (
	actionAnswer   action = iota // only answer with the line
	actionAsk                    // pass the line on to the server: stats, version
	actionRetrieve               // get, gets, gat, gats
	actionChange                 // a classic command that may change one item
	actionMeta                   // mg, ms, md, ma
	actionEvict                  // a value is too large: remove the old one, and answer with the line
	actionFlush
	actionQuit
)

const (
	unknownCommand = "ERROR"
	badFormat      = "CLIENT_ERROR bad command line format"
	badExpiry      = "CLIENT_ERROR invalid exptime argument"
	badBlock       = "CLIENT_ERROR bad data chunk"
	lineTooLong    = "CLIENT_ERROR line too long"
	notNumeric     = "CLIENT_ERROR cannot increment or decrement non-numeric value"
	valueTooLarge  = "SERVER_ERROR object too large for cache"
)

var (
	// errLongLine ends the connection, as in memcached: the input is probably not this protocol.
	errLongLine = errors.New("a line is too long")
	// errManyKeys costs one command: its line has been skipped.
	errManyKeys = errors.New("a retrieval command is too long")
)

func answerWith(line string) request { return request{line: line} }

// readRequest reads the next command and its data block. An error ends the connection.
func readRequest(in *bufio.Reader) (request, error) {
	line, err := readLine(in)
	if err == errManyKeys {
		return answerWith(lineTooLong), nil
	}
	if err != nil {
		return request{}, err
	}
	name, rest := cutWord(line)
	if isRetrieval(name) {
		return parseRetrieval(name, rest), nil
	}
	words := make([]string, 0, 8)
	for word := range wordsOf(line) {
		words = append(words, word)
		if len(words) == maxWords {
			break
		}
	}
	count, known := wordCounts[name]
	switch {
	case !known:
		return parseOther(name, words), nil
	case len(words) < count.least || len(words) > count.most:
		return answerWith(unknownCommand), nil
	}
	var r request
	switch name {
	case "mg", "ms", "md", "ma":
		return readMeta(in, words)
	case "delete":
		return parseDelete(words), nil
	case "incr", "decr", "touch":
		r = parseUpdate(words)
	case "flush_all":
		r = parseFlush(words)
	case "verbosity": // the servers' logs stay as they are
		r.line = "OK"
		if !isUnsigned(words[1]) {
			r.line = badFormat
		}
	default:
		r, err = readStorage(in, words)
	}
	r.noreply = endsInNoreply(words)
	return r, err
}

// wordCounts says how many words a command has, with its name.
var wordCounts = map[string]struct{ least, most int }{
	"set": {5, 6}, "add": {5, 6}, "replace": {5, 6}, "append": {5, 6}, "prepend": {5, 6}, "cas": {6, 7},
	"delete": {2, 4}, "incr": {3, 4}, "decr": {3, 4}, "touch": {3, 4}, "flush_all": {1, 3}, "verbosity": {2, 3},
	"mg": {2, maxWords}, "ms": {2, maxWords}, "md": {2, maxWords}, "ma": {2, maxWords},
}

// readLine returns a line without its end. For memcached a line also ends at a zero byte.
func readLine(in *bufio.Reader) (string, error) {
	part, err := in.ReadSlice('\n')
	line := string(part)
	if err == bufio.ErrBufferFull {
		if name, _ := cutWord(line); !isRetrieval(name) {
			return "", errLongLine
		}
		line, err = readLongLine(in, line)
	}
	if err != nil {
		return "", err
	}
	line, _, _ = strings.Cut(strings.TrimSuffix(line[:len(line)-1], "\r"), "\x00")
	return line, nil
}

// readLongLine reads the rest of a retrieval command. No key is answered before the line is
// complete, because a client may not read before it has written everything.
func readLongLine(in *bufio.Reader, beginning string) (string, error) {
	parts, size := []string{beginning}, len(beginning)
	for {
		part, err := in.ReadSlice('\n')
		size += len(part)
		if size <= maxRetrievalLine {
			parts = append(parts, string(part))
		}
		switch {
		case err == bufio.ErrBufferFull:
		case err != nil:
			return "", err
		case size > maxRetrievalLine:
			return "", errManyKeys
		default:
			return strings.Join(parts, ""), nil
		}
	}
}

// cutWord returns the first word. Only the ASCII space separates words: keys are bytes.
func cutWord(text string) (word, rest string) {
	word, rest, _ = strings.Cut(strings.TrimLeft(text, " "), " ")
	return word, rest
}

func wordsOf(text string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for word, rest := cutWord(text); word != "" && yield(word); {
			word, rest = cutWord(rest)
		}
	}
}

func endsInNoreply(words []string) bool { return words[len(words)-1] == "noreply" }

func isUnsigned(word string) bool {
	_, ok := parseUnsigned(word)
	return ok
}

func isRetrieval(name string) bool {
	return name == "get" || name == "gets" || name == "gat" || name == "gats" || name == "bget"
}

func parseRetrieval(name, rest string) request {
	first, others := cutWord(rest)
	if first == "" {
		return answerWith(unknownCommand)
	}
	r := request{action: actionRetrieve, keys: rest, withIDs: name == "gets" || name == "gats"}
	if name == "gat" || name == "gats" {
		exptime, ok := parseSigned(first)
		if !ok {
			return answerWith(badExpiry)
		}
		r.keys, r.change = others, change{mode: modeTouch, expires: true, exptime: exptime}
	}
	return r
}

var storageModes = map[string]mode{
	"set": modeSet, "add": modeAdd, "replace": modeReplace, "append": modeAppend, "prepend": modePrepend, "cas": modeSwap,
}

// readStorage reads set, add, replace, append, prepend and cas.
func readStorage(in *bufio.Reader, words []string) (request, error) {
	flags, flagsOK := parseUnsigned(words[2])
	exptime, exptimeOK := parseSigned(words[3])
	size, sizeOK := parseSize(words[4])
	c := change{mode: storageModes[words[0]], key: words[1], flags: uint32(flags), exptime: exptime}
	idOK := true
	if c.mode == modeSwap {
		c.id, idOK = parseUnsigned(words[5])
	}
	if len(c.key) > maxKey || !flagsOK || !exptimeOK || !sizeOK || !idOK {
		return answerWith(badFormat), nil
	}
	return readValue(in, request{action: actionChange, change: c}, size, c.mode == modeSet)
}

func parseSize(word string) (int, bool) {
	size, ok := parseSigned(word)
	return int(size), ok && size >= 0 && size <= math.MaxInt32-2
}

// readValue reads a request's data block. With evict, a value that is too large removes the old
// one, which the client wanted to replace.
func readValue(in *bufio.Reader, r request, size int, evict bool) (request, error) {
	if itemSize(r.change.key, r.change.flags, size) > maxItem {
		refusal := answerWith(valueTooLarge)
		refusal.meta = r.meta // the session may refuse a flag instead
		if evict {
			refusal.action, refusal.change = actionEvict, change{mode: modeDelete, key: r.change.key}
		}
		_, err := in.Discard(size + 2)
		return refusal, err
	}
	block := make([]byte, size+2)
	if _, err := io.ReadFull(in, block); err != nil {
		return request{}, err
	}
	if string(block[size:]) != "\r\n" {
		return answerWith(badBlock), nil
	}
	r.change.value = block[:size]
	return r, nil
}

func parseDelete(words []string) request {
	r := request{action: actionChange, change: change{mode: modeDelete, key: words[1]}}
	options := words[2:]
	r.noreply = len(options) > 0 && endsInNoreply(options)
	if r.noreply {
		options = options[:len(options)-1]
	}
	switch {
	case len(options) > 1 || len(options) == 1 && options[0] != "0":
		r.action, r.line = actionAnswer, badFormat+".  Usage: delete <key> [noreply]"
	case len(words[1]) > maxKey:
		r.action, r.line = actionAnswer, badFormat
	}
	return r
}

// parseUpdate reads incr, decr and touch.
func parseUpdate(words []string) request {
	if len(words[1]) > maxKey {
		return answerWith(badFormat)
	}
	c, ok := change{mode: modeIncrement, key: words[1]}, false
	switch words[0] {
	case "touch":
		c.mode, c.expires = modeTouch, true
		c.exptime, ok = parseSigned(words[2])
		if !ok {
			return answerWith(badExpiry)
		}
	case "decr":
		c.mode = modeDecrement
		fallthrough
	default:
		c.delta, ok = parseUnsigned(words[2])
		if !ok {
			return answerWith("CLIENT_ERROR invalid numeric delta argument")
		}
	}
	return request{action: actionChange, change: c}
}

func parseFlush(words []string) request {
	if len(words) == 3 || len(words) == 2 && !endsInNoreply(words) {
		switch delay, ok := parseSigned(words[1]); {
		case !ok:
			return answerWith(badExpiry)
		case delay > 0:
			return answerWith("CLIENT_ERROR flush_all with a delay is refused: the replicas' clocks may differ")
		}
	}
	return request{action: actionFlush}
}

// parseOther reads the commands that concern no item, and unknown ones.
func parseOther(name string, words []string) request {
	switch name {
	case "mn":
		return answerWith("MN")
	case "quit":
		return request{action: actionQuit}
	case "version":
		return request{action: actionAsk, line: name}
	case "stats":
		return request{action: actionAsk, line: strings.Join(words, " ")}
	case "shutdown", "slabs", "lru", "lru_crawler", "watch", "cache_memlimit", "extstore", "me", "refresh_certs":
		return request{line: "CLIENT_ERROR " + name + " would concern one replica only", noreply: endsInNoreply(words)}
	}
	// A web page can make a browser send commands in the body of a request.
	if len(name) > 1 && name[0] >= 'A' && name[0] <= 'Z' && strings.HasPrefix(words[len(words)-1], "HTTP/") {
		return request{action: actionQuit}
	}
	return answerWith(unknownCommand)
}
