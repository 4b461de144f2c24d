//go:build long

package endtoend

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/demo/market"
	"exchange/internal/logon"
	"exchange/internal/reference"
)

// A teacher edits a class's file at random between lessons, and removes keys, logins and teams
// during them. The test keeps every handout that was ever written. No login of any handout may
// reach another team's money, or work after it was revoked, and every team keeps its own money.
func TestAClassFileIsEditedAtRandom(t *testing.T) {
	const lessons = 12
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := &school{course: newCourse(t), random: rand.New(rand.NewPCG(seed, 81)), teams: map[string]*team{}}
			s.plan = classPlan{tables: []firmTable{{name: "TEAM", count: 9 + int(seed%2), funds: 1000},
				{name: "Bianchi", funds: 2000}, {name: "Schmidt", funds: 2000}}}
			s.digits = len(strconv.Itoa(s.plan.tables[0].count))
			if seed >= 2 {
				s.plan.seed = "the first seed"
			}
			s.firstSeed = s.plan.seed
			s.start(s.plan)
			for range lessons {
				s.teach()
				s.start(s.edited())
			}
		})
	}
}

// classPlan is a market file.
type classPlan struct {
	seed   string
	tables []firmTable
}

type firmTable struct {
	name, password string
	count, funds   int
}

func (p classPlan) text() string {
	text := strings.Replace(classHead, "[demo]\n", fmt.Sprintf("[demo]\nseed = '%s'\n", p.seed), 1)
	for _, table := range p.tables {
		text += fmt.Sprintf("[[firms]]\nname = '%s'\npassword = '%s'\nfunds = { USD = %d }\n",
			table.name, table.password, table.funds)
		if table.count > 0 {
			text += fmt.Sprintf("count = %d\n", table.count)
		}
	}
	return text
}

// team is what the test expects of a team.
type team struct {
	table  firmTable
	inFile bool
	// gain is what the team has beyond its funds. No two teams have the same money.
	gain int
	// removed: by the teacher. succeeded: a new holder has the name, and heirsMoney.
	removed, succeeded bool
	// revoked has "key", "fix" and "ouch" if the teacher has taken that login since the last reset.
	revoked map[string]bool
	// handouts has all of the team's handouts, and leaked the secrets that must never work again.
	handouts []handout
	leaked   map[string]bool
}

const heirsMoney = 7

func (m *team) trades() bool    { return m.inFile && !m.removed }
func (m *team) dollars() string { return fmt.Sprint(m.table.funds + m.gain) }

type school struct {
	*course
	random    *rand.Rand
	plan      classPlan
	firstSeed string
	digits    int // of TEAM's numbers
	teams     map[string]*team
	deposits  int
}

// spareNames fit OUCH or do not, and some are what the demo calls the accounts of other teams.
var spareNames = []string{"Andersen", "Bianchi", "Schmidt", "Okonkwo", "Li", "F1", "F2", "F10", "F11", "F12", "U1"}

func pick[T any](random *rand.Rand, all []T) T { return all[random.IntN(len(all))] }

// edited returns the plan after one to three edits.
func (s *school) edited() classPlan {
	p := classPlan{s.plan.seed, slices.Clone(s.plan.tables)}
	for range 1 + s.random.IntN(3) {
		at, name := s.random.IntN(len(p.tables)), pick(s.random, spareNames)
		table, isFree := &p.tables[at], !slices.ContainsFunc(p.tables, func(t firmTable) bool { return t.name == name })
		switch edit := s.random.IntN(10); {
		case edit <= 1 && isFree:
			p.tables = slices.Insert(p.tables, at, firmTable{name: name, funds: 3000})
		case edit == 2 && table.count == 0:
			p.tables = slices.Delete(p.tables, at, at+1)
		case edit == 3 && table.count == 0 && isFree:
			table.name = name
		case edit == 4:
			s.random.Shuffle(len(p.tables), func(i, j int) { p.tables[i], p.tables[j] = p.tables[j], p.tables[i] })
		case edit == 5:
			table.funds = 1000 * (1 + s.random.IntN(5))
		case edit == 6 && table.count == 0:
			table.password = pick(s.random, []string{"", fmt.Sprint("p", s.random.IntN(1e8))})
		case edit == 7:
			p.seed = pick(s.random, []string{"", s.firstSeed, "another seed"})
		default:
			counted := slices.IndexFunc(p.tables, func(t firmTable) bool { return t.count > 0 })
			p.tables[counted].count = 8 + s.random.IntN(4)
		}
	}
	return p
}

// tablesByTeam names the teams of a plan. TEAM's numbers keep the digits of the first lesson.
func (s *school) tablesByTeam(p classPlan) map[string]firmTable {
	all := map[string]firmTable{}
	for _, table := range p.tables {
		if table.count == 0 {
			all[table.name] = table
		}
		for number := range table.count {
			all[fmt.Sprintf("%s%0*d", table.name, s.digits, number+1)] = table
		}
	}
	return all
}

// refusal returns what the demo must say to a plan; empty: it must take the plan.
func (s *school) refusal(p classPlan) string {
	next, leaves, joins := s.tablesByTeam(p), false, false
	for name, m := range s.teams {
		leaves = leaves || m.trades() && next[name].name == ""
	}
	for name := range next {
		joins = joins || s.teams[name] == nil || s.teams[name].table.name == ""
	}
	switch {
	case p.seed != "" && p.seed != s.firstSeed:
		return "do not follow from this seed"
	case leaves && joins:
		return "cannot be renamed"
	}
	return ""
}

// start begins a lesson with a plan, or with the last plan if the demo must refuse this one.
func (s *school) start(p classPlan) {
	if says := s.refusal(p); says != "" {
		s.Log("refused:", p)
		s.refuses(p.text(), says)
		p = s.plan
	}
	s.Log("lesson:", p)
	s.plan = p
	s.begin(p.text())
	tables := s.tablesByTeam(p)
	for _, m := range s.teams {
		m.inFile = false
	}
	for name, table := range tables {
		if s.teams[name] == nil {
			s.teams[name] = &team{revoked: map[string]bool{}, leaked: map[string]bool{}}
		}
		m := s.teams[name]
		m.inFile = true
		if !m.removed {
			m.table = table
		}
	}
	s.check()
}

// teach lets the teacher do up to two things.
func (s *school) teach() {
	for range s.random.IntN(3) {
		name := pick(s.random, slices.Sorted(maps.Keys(s.teams)))
		m := s.teams[name]
		if !m.trades() {
			continue
		}
		h := m.handouts[len(m.handouts)-1]
		do := func(line string, revokes ...string) {
			s.Log("admin", line)
			s.admin(line)
			for _, login := range revokes {
				m.revoked[login] = true
				secret := map[string]string{"key": h.key.Key, "fix": h.fixPassword, "ouch": h.ouchPassword}[login]
				m.leaked[login+secret] = m.table.password == "" || login == "key"
			}
		}
		switch deed := s.random.IntN(7); {
		case deed == 0 && !m.revoked["key"]:
			do("key remove "+h.key.Key, "key")
		case deed == 1 && !m.revoked["fix"]:
			do("session remove "+h.sender+">EXCHANGE --yes", "fix")
		case deed == 2 && !m.revoked["ouch"]:
			do("account remove "+h.account+" --yes", "ouch")
		case deed == 3:
			do("participant remove "+name+" --yes", "key", "fix", "ouch")
			m.removed = true
		case deed == 4:
			do("participant remove "+name+" --yes", "key", "fix", "ouch")
			do("withdraw " + name + " USD " + m.dollars() + " --id " + freshID())
			do("participant add " + name)
			do(fmt.Sprint("deposit ", name, " USD ", heirsMoney, " --id ", freshID()))
			m.removed, m.succeeded = true, true
		case deed == 5:
			s.resetAll()
		}
	}
}

// resetAll resets the market. A team that is not in the file then has nothing to return to.
func (s *school) resetAll() {
	s.Log("reset")
	s.reset()
	tables := s.tablesByTeam(s.plan)
	for name, m := range s.teams {
		m.table, m.gain, m.removed, m.succeeded, m.revoked = tables[name], 0, false, false, map[string]bool{}
	}
	s.check()
}

// check compares the market and the handouts with what the test expects.
func (s *school) check() {
	for _, name := range slices.Sorted(maps.Keys(s.teams)) {
		if m := s.teams[name]; m.trades() && m.gain == 0 {
			s.deposits++
			m.gain = s.deposits
			s.ask("/v1/deposit", url.Values{"participant": {name}, "currency": {"USD"}, "amount": {fmt.Sprint(m.gain)},
				admin.TransferIDKey: {fmt.Sprint("gain-", m.gain)}, "operator": {"teacher"}})
		}
	}
	data, err := reference.Parse("export", []byte(s.ask("/v1/export", url.Values{}).(*admin.Export).File))
	if err != nil {
		s.Fatal(err)
	}
	s.checkMoney()
	for _, name := range slices.Sorted(maps.Keys(s.teams)) {
		s.checkHandout(name)
		s.checkLogins(name, data)
	}
	s.checkOrder()
	if s.Failed() {
		s.FailNow()
	}
}

func (s *school) checkMoney() {
	answer := s.ask("/v1/balances", url.Values{admin.ValueInKey: {"USD"}}).(*admin.Balances)
	got, want, ranked, wantRanked := map[string]string{}, map[string]string{}, map[string]bool{}, map[string]bool{}
	for _, b := range answer.Balances {
		got[b.Participant] = b.Balance
	}
	delete(got, "PAGE") // The visitor is no team.
	for _, firm := range answer.Ranking.Firms {
		ranked[firm.Participant] = true
	}
	for name, m := range s.teams {
		if m.succeeded {
			want[name] = fmt.Sprint(heirsMoney)
		} else if m.table.name != "" {
			want[name] = m.dollars()
		}
		if m.trades() || m.succeeded {
			wantRanked[name] = true
		}
	}
	if !maps.Equal(got, want) || !maps.Equal(ranked, wantRanked) {
		s.Errorf("balances %v\nwant     %v\nranked %v\nwant   %v", got, want, ranked, wantRanked)
	}
}

// checkHandout checks that a team's handout has exactly what the team should have, and keeps it.
func (s *school) checkHandout(name string) {
	m, h := s.teams[name], s.handout(name)
	if !m.trades() {
		if h.text != "" {
			s.Errorf("%s is not in the class, and has a handout", name)
		}
		return
	}
	given := m.table.password
	if h.funds != fmt.Sprint(m.table.funds, " USD") || (h.key.Key == "") != m.revoked["key"] ||
		(h.sender == "") != m.revoked["fix"] || (h.account == "") != m.revoked["ouch"] ||
		given != "" && h.sender != "" && h.fixPassword != given ||
		given != "" && h.account != "" && h.ouchPassword != given {
		s.Errorf("%+v with the revoked logins %v has the handout\n%s", m.table, m.revoked, h.text)
	}
	for _, old := range m.handouts {
		if h.account != "" && old.account != "" && h.account != old.account {
			s.Errorf("the account of %s was %s, and is %s", name, old.account, h.account)
		}
		if h.key.Key != "" && old.key.Key != "" && h.key != old.key && !m.leaked["key"+old.key.Key] {
			s.Errorf("%s has a new key", name)
		}
	}
	m.handouts = append(slices.DeleteFunc(m.handouts, func(old handout) bool { return old == h }), h)
}

// checkLogins tries all logins that a team has ever had. The page logs in with the API key. The
// passwords are compared with the market's hashes, because the gateways delay wrong logons.
func (s *school) checkLogins(name string, data *reference.Data) {
	m := s.teams[name]
	for i, h := range m.handouts {
		reaches := map[string]string{
			"fix" + h.fixPassword:   ownerBy(data.Entry(market.SessionKey(h.sender+">EXCHANGE")), h.fixPassword),
			"ouch" + h.ouchPassword: ownerBy(data.Entry(market.AccountKey(h.account)), strings.ToUpper(h.ouchPassword)),
		}
		if h.key.Key != "" {
			money := s.dollars(h.key)
			reaches["key"+h.key.Key] = strings.Replace(money, m.dollars(), name, 1)
		}
		for secret, owner := range reaches {
			isCurrent := m.trades() && i == len(m.handouts)-1 && secret != "fix" && secret != "ouch"
			if owner != "" && (owner != name || !m.trades() || m.leaked[secret]) || owner == "" && isCurrent {
				s.Errorf("the login %s of %s reaches %q; the team is %+v", secret, name, owner, m.table)
			}
		}
		// A student may also try the own password on the logins of others.
		for _, other := range slices.Concat(data.Entries(reference.Session), data.Entries(reference.Account)) {
			login, _, _ := strings.Cut(other.Name, ">")
			if owner := other.Settings["participant"]; owner != name && (login == h.account || login == h.sender) &&
				ownerBy(other, h.ouchPassword)+ownerBy(other, h.fixPassword) != "" {
				s.Errorf("%s knows the password of the %v of %s", name, other.Key, owner)
			}
		}
	}
}

// ownerBy returns the participant that a password reaches through a login; empty: it is refused.
func ownerBy(login *reference.Entry, password string) string {
	if login == nil {
		return ""
	}
	hash, err := logon.ParsePasswordHash(login.Settings[reference.PasswordKey])
	if err == nil && !bytes.Equal(hash.Of([]byte(password)), hash.Sum) {
		return ""
	}
	return login.Settings["participant"]
}

// checkOrder enters an order with one team's handout, over FIX or OUCH, and looks whose money it
// holds.
func (s *school) checkOrder() {
	name := pick(s.random, slices.Sorted(maps.Keys(s.teams)))
	h, at := s.handout(name), s.file.Replicas[0]
	login := []string{"--fix", at.FIX, "--sender", h.sender, "--username", h.sender, "--password", h.fixPassword}
	if s.random.IntN(2) == 0 {
		login = []string{"--ouch", at.OUCH, "--username", h.account, "--password", h.ouchPassword}
	}
	if slices.Contains(login, "") {
		return
	}
	succeeds(s.T, "buy ABC 3@1.00", append([]string{"client", "--fail-on-reject"}, login...)...)
	for _, b := range s.ask("/v1/balances", url.Values{}).(*admin.Balances).Balances {
		if (b.Hold == "3") != (b.Participant == name) {
			s.Errorf("after an order of %s: %+v", name, b)
		}
	}
	s.ask("/v1/cancel-orders", url.Values{"participant": {name}, "operator": {"teacher"}})
}
