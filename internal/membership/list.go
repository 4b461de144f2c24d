// Package membership is how an operator changes the members of a running cluster, for both the
// exchange and replicate. Package consensus/replica decides the changes, and stores the list.
//
//	list.go      members, their addresses, and the differences between two lists
//	program.go   what differs between the two programs
//	request.go   the commands, and the list that each asks for
//	voters.go    the list in which other members vote
//	host.go      the leader makes the changes that lead to that list
//	progress.go  the command repeats its request until all are made, also at a new leader
//	join.go      a new host gets its settings from a member
//	settings.go  the cluster's settings are those that most voters have
//	founders.go  a restart with a file that has more members than the cluster
//
// A request says what the list should be, so it can be repeated after any failure.
package membership

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
)

// MaxID is the highest id of a member.
const MaxID = 16

// Member is one member of a cluster.
type Member struct {
	ID    int  `json:"id"`
	Voter bool `json:"voter"`
	// Joining: the member has no vote yet, and the leader promotes it when it has caught up.
	Joining bool `json:"joining,omitempty"`
	// Site names its data centre; empty: none is named.
	Site string `json:"site,omitempty"`
	// Addresses has those that are set, by their keys in the configuration.
	Addresses map[string]string `json:"addresses"`
}

// List is the members of a cluster.
type List struct {
	Cluster string `json:"cluster"`
	// Version rises with each change; 0: there was none, and each replica goes by its file.
	Version uint64   `json:"version"`
	Members []Member `json:"members"`
}

// Find returns the member with an id.
func Find(members []Member, id int) (Member, bool) {
	if i := slices.IndexFunc(members, func(m Member) bool { return m.ID == id }); i >= 0 {
		return members[i], true
	}
	return Member{}, false
}

// with returns a copy of a list in which m takes the place of the member with its id.
func with(members []Member, m Member) []Member {
	return slices.SortedFunc(slices.Values(append(without(members, m.ID), m)), func(a, b Member) int { return a.ID - b.ID })
}

func without(members []Member, id int) []Member {
	return slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return m.ID == id })
}

// settled returns the member as it is when it has caught up.
func (m Member) settled() Member {
	m.Voter, m.Joining = m.Voter || m.Joining, false
	return m
}

// sameAddress compares two addresses. A replica's own file may have a wildcard, like 0.0.0.0, where
// the other files name its host.
func sameAddress(a, b string) bool {
	_, portA, _ := net.SplitHostPort(a)
	_, portB, _ := net.SplitHostPort(b)
	return a == b || portA != "" && portA == portB && (isWildcard(a) || isWildcard(b))
}

// isWildcard tells whether an address stands for all addresses of its host.
func isWildcard(address string) bool {
	host, _, err := net.SplitHostPort(strings.TrimPrefix(address, "https://"))
	at, _ := netip.ParseAddr(host)
	return err == nil && (host == "" || at.IsUnspecified())
}

// isLocal tells whether an address names no other host.
func isLocal(address string) bool {
	host, _, _ := net.SplitHostPort(strings.TrimPrefix(address, "https://"))
	at, _ := netip.ParseAddr(host)
	return isWildcard(address) || host == "localhost" || at.IsLoopback()
}

// changedKeys lists the addresses in which two entries of a member differ.
func changedKeys(a, b Member) []string {
	both := map[string]string{}
	maps.Copy(both, a.Addresses)
	maps.Copy(both, b.Addresses)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(key string) bool {
		return sameAddress(a.Addresses[key], b.Addresses[key])
	})
}

// Advice says how to resolve the Differences of a file. It does not suggest applying the file,
// because that would undo the change of members that has outdated it.
const Advice = "the cluster's members override the file. To remove the difference, " +
	"correct the file from admin member list --json. To change the members, see admin member --help"

// OldKeyWarning is for an operator who gives a member's id to another host, in a cluster with TLS.
// A replica's certificate names only the id, so the cluster cannot tell the two hosts apart.
func OldKeyWarning(id int) string {
	return fmt.Sprintf("the id %[1]d is used again, so the old key of member %[1]d still works, and gives all rights, "+
		"unless you have changed the authority since. If that key is on a host that you no longer control, "+
		"end its access: remove member %[1]d, and add the new host with a new id. "+
		"Or change the authority, as docs/operate/certificates.md says", id)
}

// Pending says which ports of a running member wait for its next start; empty: none.
func Pending(started Member, inForce []Member) string {
	m, is := Find(inForce, started.ID)
	if keys := changedKeys(m, started); is && len(keys) > 0 {
		return fmt.Sprintf("member %d opens its new %s when it is restarted", m.ID, strings.Join(keys, ", "))
	}
	return ""
}

// Differences describes how the members of a file differ from those in force.
func Differences(file, inForce []Member) (all []string) {
	for id := 1; id <= MaxID; id++ {
		written, inFile := Find(file, id)
		m, is := Find(inForce, id)
		switch keys := changedKeys(m, written); {
		case is && !inFile:
			all = append(all, fmt.Sprintf("member %d is not in the file", id))
		case inFile && !is:
			all = append(all, fmt.Sprintf("member %d is only in the file", id))
		case len(keys) > 0:
			key := keys[0]
			text := fmt.Sprintf("member %d has %s %s, in the file %s", id, key,
				cmp.Or(m.Addresses[key], "(not set)"), cmp.Or(written.Addresses[key], "(not set)"))
			if len(keys) > 1 {
				text += fmt.Sprintf(" (%d addresses differ)", len(keys))
			}
			all = append(all, text)
		case m.Site != written.Site:
			all = append(all, fmt.Sprintf("member %d has the site %q, in the file %q", id, m.Site, written.Site))
		case m.settled().Voter != written.Voter:
			all = append(all, fmt.Sprintf("member %d has voter = %v, in the file %v", id, !written.Voter, written.Voter))
		}
	}
	return all
}
