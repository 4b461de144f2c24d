package gateway

import (
	"strings"
	"sync"
	"sync/atomic"

	"exchange/book"
	"exchange/internal/logon"
	"exchange/internal/planted"
	"exchange/internal/store/reports"
	"exchange/ouch/soupbin"
)

// logons are the FIX sessions and OUCH accounts that may log on. They follow the state that this
// replica has applied. Where the state has no settings for a session, the replica's file has them.
//
// The loop replaces single entries, and any goroutine reads them. A connection keeps the entry of
// its logon, so a change delays and disconnects nobody.
type logons struct {
	byNumber [reports.MaxSessions]atomic.Pointer[logonEntry]
	byName   sync.Map // logonKey to *logonEntry, without those that are refused

	// streams names the streams of OUCH accounts, except those that have a name in ownStreams.
	streams    atomic.Pointer[soupbin.Session]
	ownStreams [reports.MaxSessions]atomic.Pointer[soupbin.Session]

	// The file's, by name. Of the loop alone.
	sessions map[string]logon.FIXSession
	accounts map[string]logon.OUCHAccount
}

// logonEntry is one session or account. It is never changed.
type logonEntry struct {
	storedLogon
	number uint16
	fix    *fixSession // nil unless it may log on over FIX
	ouch   *ouchLogin  // likewise
	cancel cancelRule
}

// storedLogon is what the state has of a session or account.
type storedLogon struct {
	name        string
	protocol    book.Protocol
	flags       uint8
	settings    string // empty: the file's hold
	retired     bool
	participant string
	// ownerReplaced: the participant's name has gone to a new person.
	ownerReplaced bool
}

// credentials is the book.Command.Credentials of a client that was checked against this entry.
func (l *storedLogon) credentials() int64 {
	return book.SessionSpec{Name: l.name, Participant: l.participant, Settings: l.settings}.Credentials()
}

// logonKey is a name as it is looked up: the case of an OUCH user name does not count.
func logonKey(protocol book.Protocol, name string) string {
	if protocol == book.OUCH {
		return strings.ToUpper(name)
	}
	return name
}

// named finds a session or account that may log on. The empty logon stands for all others.
func (l *logons) named(protocol book.Protocol, name string) *logonEntry {
	if found, ok := l.byName.Load(logonKey(protocol, name)); ok {
		return found.(*logonEntry)
	}
	return new(logonEntry)
}

// FollowLogon takes over a session or account of a market, if it is new or has changed. The loop's.
func (d *Directory) FollowLogon(m *book.Market, number uint16) {
	e := m.SessionEntry(number)
	if d.inbox != nil && !planted.Bug("the inbox is first in, first out") {
		d.inbox.SetFirm(number, m.Session(number).Participant)
	}
	if e.Protocol == book.Web && e.Retired {
		d.webSessions.CompareAndDelete(e.Participant, number)
	} else if e.Protocol == book.Web {
		d.omnibus.Store(number, book.AccountsOf(m).Terms(m.Session(number).Participant).Omnibus)
		d.webSessions.Store(e.Participant, number)
	}
	owner := m.ParticipantEntry(m.Session(number).Participant)
	stored := storedLogon{e.Name, e.Protocol, e.Flags, e.Settings, e.Retired, e.Participant, owner.Replaced}
	if old := d.logons.byNumber[number].Load(); old == nil || old.storedLogon != stored {
		d.publish(number, stored)
	}
}

// Readmit takes the sessions and accounts of another file, for those that have no settings in the
// state. Those that are logged on stay. The loop's.
func (d *Directory) Readmit(sessions []logon.FIXSession, accounts []logon.OUCHAccount) {
	l := &d.logons
	l.sessions, l.accounts = map[string]logon.FIXSession{}, map[string]logon.OUCHAccount{}
	for _, s := range sessions {
		l.sessions[s.Name()] = s
	}
	for _, a := range accounts {
		l.accounts[a.Username] = a
	}
	for n := range l.byNumber {
		if old := l.byNumber[n].Load(); old != nil && old.settings == "" {
			d.publish(old.number, old.storedLogon)
		}
	}
}

// publish replaces the entry of a session number. A name that stays can be found all the time.
func (d *Directory) publish(number uint16, stored storedLogon) {
	l, next := &d.logons, &logonEntry{storedLogon: stored, number: number}
	if err := d.configure(next); err != nil {
		d.log.Error().Err(err).Str("session", stored.name).Msg("the session cannot log on at this replica")
	}
	if next.fix != nil || next.ouch != nil {
		l.byName.Store(logonKey(next.protocol, next.name), next)
	}
	if old := l.byNumber[number].Swap(next); old != nil {
		l.byName.CompareAndDelete(logonKey(old.protocol, old.name), old)
	}
}

// configure gives an entry the settings of the state, or else those of the file. Without any it
// cannot log on.
func (d *Directory) configure(l *logonEntry) (err error) {
	l.cancel.grace = d.cfg.Gateway.CancelGrace.D()
	stored := l.settings != ""
	switch {
	case l.retired, l.protocol == book.Web:
	case l.protocol == book.OUCH:
		a, inFile := d.logons.accounts[l.name]
		if stored {
			a, err = logon.ParseOUCHAccount(l.name, l.flags, l.settings)
		}
		if (stored || inFile) && err == nil {
			l.ouch = newOUCHLogin(l.number, a, stored)
		}
	default:
		s, inFile := d.logons.sessions[l.name]
		if stored {
			s, err = logon.ParseFIXSession(l.name, l.flags, l.settings)
		}
		if (stored || inFile) && err == nil {
			l.fix = new(d.cfg.session(l.number, s, stored, d.checker))
			l.cancel = cancelRule{either(s.CancelGrace, d.cfg.Gateway.CancelGrace).D(), s.CancelSparesGTC, s.CancelSparesLogout}
		}
	}
	return err
}

// cancelRule is that of a session as it is now.
func (d *Directory) cancelRule(number uint16) cancelRule {
	if l := d.logons.byNumber[number].Load(); l != nil {
		return l.cancel
	}
	return cancelRule{grace: d.cfg.Gateway.CancelGrace.D()}
}

// NameStreams names the streams of all accounts after a session of the feed: their numbers have
// begun at 1. The loop's.
func (d *Directory) NameStreams(session string) {
	stream, err := soupbin.MakeSession(session)
	if err != nil {
		return // no leader proposes such a name
	}
	d.logons.streams.Store(&stream)
	for n := range d.logons.ownStreams {
		d.logons.ownStreams[n].Store(nil)
	}
}

// NameStream is NameStreams for one session.
func (d *Directory) NameStream(number uint16, session string) {
	if stream, err := soupbin.MakeSession(session); err == nil {
		d.logons.ownStreams[number].Store(&stream)
	}
}

// stream is the name of an account's present stream.
func (l *logons) stream(number uint16) soupbin.Session {
	if own := l.ownStreams[number].Load(); own != nil {
		return *own
	}
	return *l.streams.Load()
}
