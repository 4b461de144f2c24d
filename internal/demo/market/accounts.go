package market

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// PageFirm is the participant of the demo's page. It has an API key, and funds.
const PageFirm = config.PageFirm

// The participants of the counterparties and, with a number, of the sample traders.
const (
	counterpartyFirm = "COUNTERPARTY"
	traderFirm       = "SAMPLE"
)

// ownFirm matches the participants that the demo adds for itself.
var ownFirm = config.DemoFirm

// Logons are the credentials that Configure has given out. The lists are in the file's order.
type Logons struct {
	// FIX and OUCH have the names of each firm's sessions and accounts, by participant.
	FIX, OUCH map[string][]string
	// Flows and Counterparties have the names of OUCH accounts.
	Flows, Counterparties []string
	// Traders lack their addresses and passwords.
	Traders []client.SampleOptions
}

// Configure puts the market into a demo's configuration. A firm keeps the user name and the
// passwords that the Record has for it. Other passwords that the file does not give follow from the
// seed. Check finds the mistakes that only show in the result.
func (f *File) Configure(c *config.Config, seed string) Logons {
	c.Instruments, c.Participants, c.FIXSessions, c.OUCHAccounts = nil, nil, nil, nil
	from, to := reflect.ValueOf(f.reference).Elem(), reflect.ValueOf(c).Elem()
	for field := range to.Type().Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("toml"), ","); f.sections[key] {
			to.FieldByIndex(field.Index).Set(from.FieldByIndex(field.Index))
		}
	}
	c.FIXSessions, c.OUCHAccounts = slices.Clone(c.FIXSessions), slices.Clone(c.OUCHAccounts)
	c.ParticipantLimits = maps.Collect(maps.All(c.ParticipantLimits))
	a := accounts{Config: c, firms: f.Firms, seed: seed, record: f.Record,
		Logons: Logons{FIX: map[string][]string{}, OUCH: map[string][]string{}}}
	for i := range f.Firms {
		a.addFirm(&f.Firms[i], i+1)
	}
	for i := range f.Flows {
		a.Flows = append(a.Flows, a.ownAccount(fmt.Sprint("FLO", i+1), cluster.PlayerFirm))
	}
	for i := range f.Counterparties {
		a.Counterparties = append(a.Counterparties, a.ownAccount(fmt.Sprint("CTP", i+1), counterpartyFirm))
	}
	for _, t := range f.Traders {
		for number := range *t.Count {
			a.addTrader(number, t.instruments)
		}
	}
	a.addOwnFirm(PageFirm)
	if !c.Funds.RequireCover {
		a.exemptUnfunded()
	}
	return a.Logons
}

// CurrencyWarnings names the instruments whose currencies are not what their names suggest.
func (f *File) CurrencyWarnings() []string { return f.reference.Disagreements(f.reference.Web.Quote) }

// NetworkWarnings says who could trade as another firm, if the market is open to other hosts. The
// seeds of the Samples are their names.
func (f *File) NetworkWarnings() (warnings []string) {
	if slices.Contains(Samples, f.Demo.Seed) || f.Demo.Seed == exampleSeed {
		warnings = append(warnings, "everybody knows this sample's seed, and so all keys and passwords; "+
			"remove the seed from the file, which `exchange demo sample` prints")
	}
	owners := map[string]string{}
	for _, firm := range f.Firms {
		if other := owners[firm.Password]; other != "" && firm.Password != "" {
			return append(warnings, fmt.Sprintf("%s and %s have the same password, so each can trade as the other; "+
				"remove the password from [[firms]], and each firm gets its own", other, firm.Name))
		}
		owners[firm.Password] = firm.Name
	}
	return warnings
}

type accounts struct {
	*config.Config
	Logons
	firms  []Firm
	seed   string
	record *Record
}

func (a *accounts) addParticipant(name string) {
	if !slices.Contains(a.Participants, name) {
		a.Participants = append(a.Participants, name)
	}
}

// addOwnFirm adds a participant of the demo. It may have no funds, so it needs no cover.
func (a *accounts) addOwnFirm(name string) {
	a.exempt(name)
	a.addParticipant(name)
}

// exemptUnfunded lets the participants to which the file gives no funds trade on credit. The page's
// firm has funds in every currency, so their orders would need cover even in a file without funds.
func (a *accounts) exemptUnfunded() {
	funded := map[string]bool{}
	for _, firm := range a.firms {
		funded[firm.Name] = len(firm.Funds) > 0
	}
	for _, name := range a.Participants {
		if !funded[name] {
			a.exempt(name)
		}
	}
}

func (a *accounts) exempt(name string) {
	limits := a.ParticipantLimits[name]
	limits.WithoutCover = true
	a.ParticipantLimits[name] = limits
}

// password returns the password of a login: the given one, or else the one that the login has had,
// or else one that follows from a name. No two participants get the same password in that way.
func (a *accounts) password(key reference.Key, owner, name, given string) string {
	if given != "" {
		return given
	}
	login := a.record.claim(key, owner)
	if login.Password != "" {
		return login.Password
	}
	password := cluster.SeededPassword(a.seed, name)
	for _, other := range a.record.Logins {
		if other.Password == password && other.Owner != owner {
			password = cluster.SeededPassword(a.seed, name+" of "+owner)
			break
		}
	}
	login.Password = password
	return password
}

// addFirm gives a firm a session and an account, unless the reference data has some. A hash there
// stays, unless the firm has a password.
func (a *accounts) addFirm(firm *Firm, number int) {
	name := firm.Name
	a.record.Member(name)
	a.addParticipant(name)
	if !reflect.ValueOf(firm.ParticipantLimits).IsZero() {
		a.ParticipantLimits[name] = firm.ParticipantLimits
	}
	if !slices.ContainsFunc(a.FIXSessions, func(s config.FIXSession) bool { return s.Participant == name }) {
		a.FIXSessions = append(a.FIXSessions, newSession(name))
	}
	for i := range a.FIXSessions {
		if s := &a.FIXSessions[i]; s.Participant == name {
			a.FIX[name] = append(a.FIX[name], s.Name())
			if s.PasswordHash == "" || firm.Password != "" {
				a.setPassword(s, firm.Password)
			}
		}
	}
	generated := ""
	if !slices.ContainsFunc(a.OUCHAccounts, func(o config.OUCHAccount) bool { return o.Participant == name }) {
		generated = a.usernameOf(name, number)
		a.OUCHAccounts = append(a.OUCHAccounts, config.OUCHAccount{Username: generated, Participant: name})
	}
	for i := range a.OUCHAccounts {
		o := &a.OUCHAccounts[i]
		if o.Participant != name {
			continue
		}
		a.OUCH[name] = append(a.OUCH[name], o.Username)
		// Without a record, a generated user name may go to another firm at the next start. So its
		// password follows from the firm's name, and the old handout does not fit the other firm.
		source := o.Username
		if o.Username == generated {
			source = name
		}
		if o.Password+o.PasswordHash == "" || firm.Password != "" {
			o.Password, o.PasswordHash = a.password(AccountKey(o.Username), name, source, firm.Password), ""
		}
	}
}

// usernameOf returns the name of the OUCH account that the demo makes for a firm. number is the
// firm's position in the file, and counts only at the firm's first start.
func (a *accounts) usernameOf(firm string, number int) string {
	member := a.record.Member(firm)
	if member.Account == "" {
		account := config.OUCHAccount{Username: firm, Password: "-", Participant: firm}
		if account.Check() != nil { // the name is too long for OUCH
			account.Username = fmt.Sprint("F", number)
		}
		member.Account = a.freeUsername(account.Username, firm)
	}
	return member.Account
}

func newSession(name string) config.FIXSession {
	return config.FIXSession{Sender: name, Target: cluster.Target, Participant: name, Username: name, MayReset: true}
}

func (a *accounts) setPassword(s *config.FIXSession, given string) {
	s.Password = a.password(SessionKey(s.Name()), s.Participant, s.Sender, given)
	s.PasswordHash = cluster.RepeatableHash(s.Sender, s.Password)
}

// freeUsername returns the wanted name of an OUCH account, or another if that is taken. Another
// firm's name is taken too, and so is a name that another participant has had at any earlier start.
func (a *accounts) freeUsername(name, participant string) string {
	another := func(f Firm) bool { return f.Name != participant && strings.EqualFold(f.Name, name) }
	taken := func(o config.OUCHAccount) bool { return strings.EqualFold(o.Username, name) }
	for n := 1; slices.ContainsFunc(a.OUCHAccounts, taken) || slices.ContainsFunc(a.firms, another) ||
		a.record.otherOwner(AccountKey(name), participant) != ""; n++ {
		name = fmt.Sprint("U", n)
	}
	return name
}

// ownAccount adds an OUCH account for the demo itself. It replaces the one that the export of such
// a demo has.
func (a *accounts) ownAccount(name, participant string) string {
	a.addOwnFirm(participant)
	a.OUCHAccounts = slices.DeleteFunc(a.OUCHAccounts, func(o config.OUCHAccount) bool {
		return o.Username == name && o.Participant == participant
	})
	name = a.freeUsername(name, participant)
	a.OUCHAccounts = append(a.OUCHAccounts, config.OUCHAccount{Username: name, Participant: participant,
		Password: a.password(AccountKey(name), participant, name, "")})
	return name
}

func (a *accounts) addTrader(number int, instruments []instrument) {
	s := newSession(fmt.Sprint(traderFirm, len(a.Traders)+1))
	a.addOwnFirm(s.Participant)
	a.setPassword(&s, "")
	a.FIXSessions = append(slices.DeleteFunc(a.FIXSessions,
		func(other config.FIXSession) bool { return other.Name() == s.Name() }), s)
	trader := client.SampleOptions{Number: number, Session: client.Credentials{Sender: s.Sender, Target: s.Target}}
	for _, in := range instruments {
		const stepsInPrice = 10_000
		trader.Instruments = append(trader.Instruments, client.SampleInstrument{Symbol: in.Symbol, Decimals: in.Decimals,
			Price: in.price, Step: max(in.price/stepsInPrice/in.Tick, 1) * in.Tick, Size: 10 * in.Lot})
	}
	a.Traders = append(a.Traders, trader)
}
