package reference

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// source says how a change came about. In the notes of releases up to 1.5.0, '1' is a file at the
// start of its replica, and '2' is a file at a reload.
type source byte

const (
	byRollout source = '2' // see rollout.go
	byCommand source = '3'
)

// rolloutFile is the bit in history.files for a rolled-out file. No replica has the id 0.
const rolloutFile = 1 << 0

// history is what the state remembers of an entry, so that apply can tell when an old file would
// undo a change. The book keeps it as a note, also after the entry is removed. A version is a short
// hash of the entry. The absence of the entry counts as a version too, which covers additions and
// removals.
type history struct {
	// files has the bit of the replica whose file has added the entry, or has left it shut out.
	files uint64
	// past has the versions that were replaced, the oldest first: each is a source and a version.
	// A replaced password has a version of its own, in front of its entry's.
	past []string
	// namedBy is the digest of a rolled-out file that had the entry while a command had removed it.
	// The mark ends by itself when a file without the entry is rolled out.
	namedBy string
	// price is the hash of the instrument's reference price in the last rolled-out file, if any.
	price string
}

// These characters take the place of a source in the words for history.namedBy and history.price.
const namedByMark, priceMark = '@', '$'

// versionsKept bounds history.past.
const versionsKept = 32

func parseHistory(note string) (h history) {
	for i, word := range strings.Fields(note) {
		switch {
		case i == 0:
			h.files, _ = strconv.ParseUint(word, 16, 64)
		case word[0] == namedByMark:
			h.namedBy = word[1:]
		case word[0] == priceMark:
			h.price = word[1:]
		default:
			h.past = append(h.past, word)
		}
	}
	return h
}

// note is the inverse of parseHistory.
func (h history) note() string {
	var words []string
	if h.namedBy != "" {
		words = append(words, string(namedByMark)+h.namedBy)
	}
	if h.price != "" {
		words = append(words, string(priceMark)+h.price)
	}
	words = append(words, h.past...)
	if h.files == 0 && len(words) == 0 {
		return ""
	}
	return strings.TrimSpace(fmt.Sprintf("%x %s", h.files, strings.Join(words, " ")))
}

// replacedBy tells which source has replaced a version last; 0: none has.
func (h history) replacedBy(version string) source {
	if i := slices.IndexFunc(h.past, func(p string) bool { return p[1:] == version }); i >= 0 {
		return source(h.past[i][0])
	}
	return 0
}

// removedBy tells which source has removed an entry that does not exist; 0: it has never existed.
func (h history) removedBy() source {
	if len(h.past) == 0 || h.past[len(h.past)-1][1:] == absent {
		return 0
	}
	return source(h.past[len(h.past)-1][0])
}

// after returns the history after a source has replaced an entry. No file has a new version of a
// login yet. Any other entry remains a file's until it is removed.
func (h history) after(by source, replaced, next *Entry) history {
	files := h.files
	if password := replaced.passwordNotIn(next); password != "" {
		h = h.with(by, password)
	}
	h = h.with(by, replaced.version())
	if replaced != nil && next != nil && !next.Kind.isLogin() {
		h.files = files
	}
	return h
}

func (h history) with(by source, version string) history {
	past := slices.DeleteFunc(slices.Clone(h.past), func(p string) bool { return p[1:] == version })
	if len(past) >= versionsKept { // who has added the entry is never forgotten
		oldest := slices.IndexFunc(past, func(p string) bool { return p[1:] != absent })
		past = slices.Delete(past, oldest, oldest+1)
	}
	return history{past: append(past, string(by)+version), namedBy: h.namedBy, price: h.price}
}
