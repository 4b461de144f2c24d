package fix

import (
	"fmt"
	"slices"
)

// A session may list tags that its client sends and the exchange would reject, custom ones too.
// Such fields are taken out of each message before it is checked. Those to be echoed are kept with
// the order like carried fields (details.go), and stand at the end of its reports.

// Bounds of a session's lists.
const (
	maxListedTags = 256
	highestTag    = 999_999_999
)

var (
	// actedOn are the tags whose fields the exchange reads, in any message.
	actedOn = setOf(tagsIn(inboundTags)...)
	// reportsOwn are those that it writes in its answers to orders.
	reportsOwn = setOf(tagsIn(reportTags)...)
)

// CheckTags says what is wrong with the IgnoreTags and EchoTags of a session of the version.
func (v *Version) CheckTags(ignore, echo []int) error {
	all := slices.Concat(ignore, echo)
	if len(all) > maxListedTags {
		return fmt.Errorf("%d tags are listed; list at most %d", len(all), maxListedTags)
	}
	for i, tag := range all {
		why := v.whyNotListed(tag, i >= len(ignore))
		if slices.Contains(all[:i], tag) {
			why = "it is listed already"
		}
		if why != "" {
			return fmt.Errorf("tag %d cannot be listed: %s; take it out", tag, why)
		}
	}
	return nil
}

func (v *Version) whyNotListed(tag int, echoed bool) string {
	switch {
	case tag < 1 || tag > highestTag:
		return "a tag is a positive number of at most 9 digits"
	case tag >= indexedTags:
	case v.fields[tag].place != inBody:
		return "it belongs to the header or the trailer"
	case slices.Contains(v.one['D'].required, tag):
		return v.Name + " requires it"
	case actedOn.has(tag) && !ignored.has(tag) && tag != tagLocateReqd && tag != tagForexReq:
		return "the exchange acts on it"
	case echoed && reportsOwn.has(tag):
		return "the exchange sets it in its reports"
	case echoed && v.fields[tag].reported && v.fields[tag].format == formatCount:
		return "it counts a repeating group of reports"
	}
	return ""
}

// setAside takes the fields with listed tags out of the table, and keeps those to be echoed.
func (m *Message) setAside() {
	m.echoed = m.echoed[:0]
	if len(m.ignore)+len(m.echo) == 0 || len(m.fields) < 3 {
		return
	}
	clear(m.first[:m.highest+1])
	all := m.fields
	m.fields = m.fields[:0]
	for i, f := range all {
		switch tag := int(f.tag); {
		case i >= 3 && slices.Contains(m.ignore, tag):
		case i >= 3 && slices.Contains(m.echo, tag):
			m.echoed = append(m.echoed, f)
		default:
			m.fields = append(m.fields, f)
			if uint(tag) < indexedTags && m.first[tag] == 0 {
				m.first[tag] = uint16(len(m.fields))
			}
		}
	}
}
