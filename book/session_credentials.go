package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/refdata"
	"exchange/book/internal/state"
)

// A gateway checks a signature or a password against the state that it has applied, and that state
// may be old. So a command names the credentials that the gateway has accepted, and from
// IsolationBehaviour on the market checks that they still hold at the command's place in the log.
// A command that fails this check changes nothing, and uses no sequence number.

// fingerprint returns a value of Command.Credentials. It is never 0.
func fingerprint(texts ...string) int64 { return int64(state.HashTexts(state.Seed, texts...) | 1) }

// Credentials returns the Command.Credentials of a request that this key has signed.
func (k APIKey) Credentials() int64 { return fingerprint(k.ID, k.Participant, k.Settings) }

// Credentials returns the Command.Credentials of a Logon that was checked against these settings.
func (s SessionSpec) Credentials() int64 { return fingerprint(s.Name, s.Participant, s.Settings) }

// apiKeys are the API keys by id.
type apiKeys struct {
	refdata.Texts
	// holders has the participant of each key, by the key's Credentials. It is derived.
	holders map[int64]clientid.ID
}

func (all *apiKeys) admit(k APIKey) {
	if all.holders == nil {
		all.holders = map[int64]clientid.ID{}
	}
	all.holders[k.Credentials()] = clientid.ID(MakeClientID(k.Participant))
}

func (c *Command) checksCredentials(rules rulesVersion) bool {
	return c.Credentials != 0 && rules.checksCredentialsInLog()
}

func (m *Market) hasValidKey(participant uint16) bool {
	c := m.cmd
	return !c.checksCredentials(m.rules) || m.apiKeys.holders[c.Credentials] == m.ref.Participants[participant].Name
}

// refusesKey drops a command of a web session if its key is not one of the participant's.
func (m *Market) refusesKey(participant uint16) bool {
	c := m.cmd
	if m.hasValidKey(participant) {
		return false
	}
	e := m.event(CommandDropped)
	e.Session, e.InSeq, e.Reason = c.Session, c.InSeq, CredentialsChanged
	return true
}

// refusesOldLogon drops a Logon that was checked against settings which the session no longer has,
// or that the leader has found outdated. A connection that the session has at another gateway
// stays.
func (m *Market) refusesOldLogon() bool {
	c := m.cmd
	var why Reason
	switch {
	case !m.rules.checksCredentialsInLog() || m.sessionOf() == nil:
		return false
	case c.Reason == LogonOutdated:
		why = LogonOutdated
	case c.checksCredentials(m.rules) && m.SessionEntry(c.Session).Credentials() != c.Credentials:
		why = CredentialsChanged
	default:
		return false
	}
	e := m.event(CommandDropped)
	e.Session, e.InSeq, e.Reason = c.Session, c.InSeq, why
	e.setGateway(c.Gateway())
	return true
}
