package fix

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// used is a field of a message of a version, and the way that it went: in to the exchange, out of
// it.
type used struct {
	version, way, kind string
	tag                int
}

// usage is what went over connections.
type usage map[used]bool

// note keeps a frame's body fields. Messages that are wrong on purpose count too: they were sent.
func (tr *trading) note(c *tradingClient, frame []byte, way string) {
	v := c.acceptor.session.Version
	if tr.said == nil || v == nil {
		return
	}
	kind := ""
	for _, field := range strings.Split(strings.TrimSuffix(string(frame), "\x01"), "\x01") {
		name, value, _ := strings.Cut(field, "=")
		tag, _ := strconv.Atoi(name)
		if tag == 35 {
			kind = value
			tr.said[used{v.Name, way, kind, 0}] = true
		}
		if tag < indexedTags && v.fields[tag].defined && v.fields[tag].place == inBody {
			tr.said[used{v.Name, way, kind, tag}] = true
		}
	}
}

// meaningless are fields that FIX wants in requests, or lets be there, and the exchange does not
// look at.
var meaningless = []int{21, 38}

// neverSent are fields that a version has and the page tells of for another: a trigger has an
// ExecType of its own in FIX.5.0SP2, and the tick a field; FIX.4.2 has no trailing stops,
// and no entries of a call.
var neverSent = []used{{FIX42.Name, "out", "8", tagPegOffsetValue}, {FIX50SP2.Name, "out", "8", tagExecRestatementReason}, {FIX50SP2.Name, "out", "y", tagText},
	{FIX42.Name, "out", "W", tagTradeCondition}, {FIX42.Name, "out", "W", tagOpenCloseSettlFlag},
	{FIX42.Name, "out", "X", tagTradeCondition}, {FIX42.Name, "out", "X", tagOpenCloseSettlFlag}}

// check holds what was said to docs/fix-fields.md, both ways.
func (u usage) check(t *testing.T) {
	page := readPage(t)
	for k := range u {
		m, told := page[k.kind]
		switch {
		case k.tag == 0 || !told && k.way == "in": // what is not taken is not told of
		case !told:
			t.Errorf("%s sends %s, which docs/fix-fields.md does not tell of", k.version, k.kind)
		case k.way == "in" && (slices.Contains(meaningless, k.tag) || !understood.has(k.tag) && !carried.has(k.tag)):
			// the latter are refused or ignored
		case k.way == "in" && carried.has(k.tag) && (k.kind == "q" || k.kind == "AF"): // they select nothing
		case !m.fields[k.tag][k.version] && m.versions[k.version]:
			t.Errorf("%s has field %d in %s (%s), which docs/fix-fields.md does not tell of", k.version, k.tag, k.kind, k.way)
		}
	}
	for kind, m := range page {
		for version := range m.versions {
			for _, way := range m.ways {
				// the session's have stories of their own
				if !strings.Contains("01245A", kind) && !u[used{version, way, kind, 0}] {
					t.Errorf("no story has %s %s in %s", kind, way, version)
				}
			}
		}
		for tag, versions := range m.fields {
			for version := range versions {
				k := used{version, "out", kind, tag}
				if m.ways[0] == "out" && !u[k] && !slices.Contains(neverSent, k) {
					t.Errorf("no story has field %d in %s of %s", tag, kind, version)
				}
			}
		}
	}
}

// pageMessage is what docs/fix-fields.md says about a message.
type pageMessage struct {
	ways     []string
	versions map[string]bool
	fields   map[int]map[string]bool // by tag, in which versions
	required map[string][]int        // by version
}

var (
	pageHeading = regexp.MustCompile(`^## (\w+) \w+, (\w+ \w+(?: \w+)?)(?:, in (.*))?$`)
	pageItem    = regexp.MustCompile(`^- (\**\w+ \(\d+\)(?:, \w+ \(\d+\))*\**)(?: in ([.0-9 ]+))?(?:, required in ([.0-9 ]+))?(?:: .*)?$`)
	pageTag     = regexp.MustCompile(`\((\d+)\)`)
	shortNames  = map[string]string{"4.2": FIX42.Name, "4.4": FIX44.Name, "5.0": FIX50SP2.Name}
)

// readPage reads docs/fix-fields.md. The carried fields belong to each of the messages that their
// heading names.
func readPage(t *testing.T) map[string]*pageMessage {
	raw, err := os.ReadFile("../docs/fix-fields.md")
	if err != nil {
		t.Fatal(err)
	}
	page := map[string]*pageMessage{}
	var under []*pageMessage // what the items that follow belong to
	all := "4.2 4.4 5.0"     // the versions of an item that names none
	for _, line := range strings.Split(string(raw), "\n") {
		if h := pageHeading.FindStringSubmatch(line); h != nil {
			m := &pageMessage{versions: map[string]bool{}, fields: map[int]map[string]bool{}, ways: map[string][]string{
				"to the exchange": {"in"}, "from the exchange": {"out"}, "both ways": {"in", "out"}}[h[2]]}
			m.required = map[string][]int{}
			all = cmp.Or(h[3], "4.2 4.4 5.0")
			for _, short := range strings.Fields(all) {
				m.versions[shortNames[short]] = true
			}
			page[h[1]], under = m, []*pageMessage{m}
		} else if line == "## Carried fields, in D, G and 8" {
			under, all = []*pageMessage{page["D"], page["G"], page["8"]}, "4.2 4.4 5.0"
		} else if strings.HasPrefix(line, "#") && len(page) > 0 {
			t.Fatalf("docs/fix-fields.md has a heading that this test cannot read: %s", line)
		}
		if !strings.HasPrefix(line, "- ") {
			continue
		}
		item := pageItem.FindStringSubmatch(line)
		if item == nil {
			t.Fatalf("docs/fix-fields.md has an item that this test cannot read: %s", line)
		}
		for _, tag := range pageTag.FindAllStringSubmatch(item[1], -1) {
			n, _ := strconv.Atoi(tag[1])
			for _, m := range under {
				if m.fields[n] == nil {
					m.fields[n] = map[string]bool{}
				}
				for _, short := range strings.Fields(cmp.Or(item[2], all)) {
					m.fields[n][shortNames[short]] = true
					bold, italic := strings.HasPrefix(item[1], "**"), strings.HasPrefix(item[1], "*")
					if bold || italic && short == "4.2" || strings.Contains(item[3], short) {
						m.required[shortNames[short]] = append(m.required[shortNames[short]], n)
					}
				}
			}
		}
	}
	if len(page) < 25 {
		t.Fatalf("docs/fix-fields.md has %d messages", len(page))
	}
	return page
}
