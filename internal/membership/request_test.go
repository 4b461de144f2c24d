package membership

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
)

var testProgram = &Program{Keys: []string{"clients", "state", "replication", "feed"},
	State: func(m Member) string { return m.Addresses["state"] }}

// three has members on hosts of their own. Their ports state differ, and the others are equal.
func three() (l List) {
	for id := 1; id <= 3; id++ {
		l.Members = append(l.Members, Member{ID: id, Voter: true, Addresses: map[string]string{
			"state": fmt.Sprintf("h%d:%d", id, 6410+id), "replication": fmt.Sprintf("h%d:7000", id),
			"clients": "127.0.0.1:6379", "feed": "239.1.1.1:9000"}})
	}
	return l
}

func TestRequestsAskForAList(t *testing.T) {
	for _, c := range []struct{ verb, query, want string }{
		{"add", "id=5&host=new", "5 true [clients=127.0.0.1:6379 feed=239.1.1.1:9000 replication=new:7000 state=new:6415]"},
		{"add", "id=4&host=::1&voter=false&feed=&clients=x:1", "4 false [clients=x:1 replication=[::1]:7000 state=[::1]:6414]"},
		{"add", "id=4&state=x:1", "4 true [state=x:1]"},
		{"add", "id=3&host=h3", "unchanged"},
		{"add", "id=3&host=other", "member 3 exists already, at h3:6413"},
		{"add", "id=4", "name its host with --host"},
		{"add", "id=17&host=x", "ids are 1 to 16"},
		{"add", "id=4&host=x:9000", "without a port"},
		{"add", "id=4&host=x&voter=perhaps", "write true or false"},
		{"move", "id=2&host=new", "2 true [clients=127.0.0.1:6379 feed=239.1.1.1:9000 replication=new:7000 state=new:6412]"},
		{"move", "id=2", "no new address"},
		{"demote", "id=1", "1 false ["},
		{"demote", "id=1&host=x", "no such parameter"},
		{"promote", "id=1", "unchanged"},
		{"move", "id=2&site=west", "2 true ["},
		{"add", "id=3&host=h3&site=west", "member 3 exists already"},
		{"hand-over", "voters=3,1,2", "unchanged"},
		{"hand-over", "voters=2", "3 members"},
		{"hand-over", "voters=3,4", "there is no member 4"},
		{"hand-over", "voters=", "names no voters"},
		{"remove", "id=2", "2 members"},
		{"remove", "id=7", "there is no member 7"},
		{"remove", "id=7&again=true", "unchanged"},
	} {
		query, _ := url.ParseQuery(c.query)
		r, err := testProgram.ParseRequest(&Verbs[slices.IndexFunc(Verbs, func(v Verb) bool { return v.Name == c.verb })], query)
		var wanted []Member
		if err == nil {
			wanted, err = testProgram.wanted(&r, three())
		}
		got := fmt.Sprint(len(wanted), " members")
		if m, is := Find(wanted, r.id); err != nil {
			got = err.Error()
		} else if len(Differences(wanted, three().Members)) == 0 {
			got = "unchanged"
		} else if is {
			var addresses []string
			for _, key := range slices.Sorted(maps.Keys(m.Addresses)) {
				addresses = append(addresses, key+"="+m.Addresses[key])
			}
			got = fmt.Sprint(m.ID, m.Voter, addresses)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s %s: %s; want %s", c.verb, c.query, got, c.want)
		}
	}
}

func TestDifferences(t *testing.T) {
	file, inForce := three().Members, three().Members
	file[0].Addresses["state"] = "0.0.0.0:6411" // as a replica's own file may have it
	file[1].Addresses["state"] = "old:6412"
	inForce[2].Voter = false
	file, inForce = append(file, Member{ID: 4}), append(inForce, Member{ID: 5})
	want := []string{"member 2 has state h2:6412, in the file old:6412", "member 3 has voter = false, in the file true",
		"member 4 is only in the file", "member 5 is not in the file"}
	if got := Differences(file, inForce); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// A command goes on over a change of leader, and reports the changes of all rounds.
func TestDriveRepeats(t *testing.T) {
	learner := []Row{{Member: Member{ID: 4, Joining: true}, Role: catchingUp, Note: "catches up"}}
	rounds := []*Progress{nil, {Done: []string{"add 4"}, Left: []string{"remove 1"}, Awaited: 4, Members: learner}, nil, {Done: []string{"remove 1"}}}
	var shown, again []string
	p, err := Drive(t.Context(), url.Values{}, func(query url.Values) (p *Progress, err error) {
		again = append(again, query.Get(againKey))
		p, rounds = rounds[0], rounds[1:]
		if p == nil {
			return nil, ErrNoLeader
		}
		return p, nil
	}, func(line string) { shown = append(shown, line) })
	if err != nil || !slices.Equal(p.Done, []string{"add 4", "remove 1"}) || !slices.Equal(again, []string{"", "", "true", "true"}) ||
		!slices.Equal(shown, []string{"done: add 4", "member 4 catches up", "done: remove 1"}) {
		t.Errorf("%+v, %v; shown %q; again %q", p, err, shown, again)
	}
}

func TestAdviceDoesNotApplyAnOutdatedFile(t *testing.T) {
	if strings.Contains(Advice, "apply") {
		t.Error(Advice)
	}
}
