package gateway

import (
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/apikey"
	"exchange/internal/gateway/eventloop"
	"exchange/ouch/soupbin"

	"github.com/rs/zerolog"
)

// Directory is what the gateways may know of the replicated state: who may log on, and what is
// traded. The loop publishes each change as a new entry; entries are never changed.
type Directory struct {
	// inbox learns the participant of each session; nil: there is none.
	inbox   *eventloop.Inbox
	cfg     *Config
	checker *logonChecker
	serving atomic.Bool                       // this replica leads and takes orders
	details atomic.Pointer[book.DetailsTable] // what owners said of their orders
	// archivedDetails reads details that have left that table. It is nil without an archive.
	archivedDetails func(number uint32) (book.Details, bool)
	// reducesOverRate is true if the market's rules know book.OverRate.
	reducesOverRate atomic.Bool
	// tradeLogAfter is that of the market; nil: its rules have no log of trades.
	tradeLogAfter atomic.Pointer[uint64]
	// earliest is a recent time of the state machine, in ns since the Unix epoch. This replica's
	// clock may be behind it. It falls only when an operator sets the market's time back.
	earliest atomic.Int64
	// proofs are those of the sessions' last logons before Entry.Refresh, by session.
	proofs atomic.Pointer[[]book.ClientID]
	// histories are those that ExecIDs name, the oldest first; nil: there are none.
	histories   atomic.Pointer[[]History]
	logons      logons
	keys        apikey.Table
	webSessions sync.Map    // their numbers, by participant
	webAccounts atomic.Bool // the market's rules know the accounts of REST orders
	omnibus     sync.Map    // whether a web session is of an omnibus participant, by its number
	log         *zerolog.Logger
	instruments instruments
	originals   fix.Originals // the latest FIX reports, for their drop copies
	zones       atomic.Pointer[[]*time.Location]
}

func newDirectory(cfg *Config, log *zerolog.Logger) *Directory {
	d := &Directory{cfg: cfg, log: log, checker: newLogonChecker()}
	d.logons.streams.Store(new(soupbin.Session))
	d.NameStreams(cfg.FeedSession)
	d.Readmit(cfg.FIXSessions, cfg.OUCHAccounts)
	d.proofs.Store(new([]book.ClientID))
	d.SetTimeZones([]*time.Location{time.UTC})
	return d
}

// takeProofs publishes what the sessions have proven to earlier leaders, so that no logon has to
// ask the loop when all clients come at once. The checker remembers later ones. The loop's.
func (d *Directory) takeProofs(m *book.Market) {
	proofs := make([]book.ClientID, m.NumSessions()+1)
	for session := range proofs {
		proofs[session] = m.Proof(uint16(session))
	}
	d.proofs.Store(&proofs)
}

// lastProof is what the session's last accepted logon has proven to an earlier leader.
func (d *Directory) lastProof(session uint16) (proof book.ClientID) {
	if proofs := *d.proofs.Load(); int(session) < len(proofs) {
		return proofs[session]
	}
	return proof
}

// DescribedBy lets reports bring back what owners said of their orders: it lies in the market's
// table, which connections may read while the loop goes on. It is called again for new rules.
func (d *Directory) DescribedBy(m *book.Market) {
	d.details.Store(m.Details())
	d.webAccounts.Store(m.Behaviour() >= book.MakersBehaviour)
	d.reducesOverRate.Store(m.Behaviour() >= book.MakersBehaviour)
	if after, logs := m.TradeLogAfter(); logs {
		d.tradeLogAfter.Store(&after)
	} else {
		d.tradeLogAfter.Store(nil)
	}
}

// TradeLogAfter and Participant are those of a fix.TradeLogSource.
func (d *Directory) TradeLogAfter() (match uint64, logs bool) {
	if after := d.tradeLogAfter.Load(); after != nil {
		return *after, true
	}
	return 0, false
}

func (d *Directory) Participant(session uint16) string {
	if l := d.logons.byNumber[session].Load(); l != nil {
		return l.participant
	}
	return ""
}

// OwnerReplaced tells whether the name of a session's participant has gone to a new person.
func (d *Directory) OwnerReplaced(session uint16) bool {
	l := d.logons.byNumber[session].Load()
	return l != nil && l.ownerReplaced
}

// Details gives what the owner said of an order, by the number that an event has. It may wait for
// the disk, unless NeedsDisk has just returned false for that event.
func (d *Directory) Details(number uint32) (book.Details, bool) {
	table := d.details.Load()
	if table == nil { // a gateway without a replica
		return book.Details{}, false
	}
	details, kept := table.Get(number)
	if !kept && d.archivedDetails != nil {
		return d.archivedDetails(number)
	}
	return details, kept
}

// DetailsTable returns the table of the market that was last passed to DescribedBy.
func (d *Directory) DetailsTable() *book.DetailsTable { return d.details.Load() }

// UseArchive sets the function that reads the details which have left the market's memory. It must
// be called before the first connection.
func (d *Directory) UseArchive(read func(number uint32) (book.Details, bool)) {
	d.archivedDetails = read
}

// NeedsDisk reports whether the details of any of the reports have left the market's memory.
func (d *Directory) NeedsDisk(reports []book.Event) bool {
	if d.archivedDetails == nil {
		return false
	}
	table := d.details.Load()
	if _, spilled, _ := table.Batches(); spilled == 0 {
		return false
	}
	for i := range reports {
		number := reports[i].Details()
		if reports[i].Kind == book.SessionMessageSent && reports[i].Code == book.CaptureReports {
			trade, _, _ := reports[i].TradeReport()
			number = trade.Details
		}
		if _, spilled := table.Spilled(number); spilled {
			return true
		}
	}
	return false
}

// ReducesOverRate reports whether the market executes a reduction above its session's rate.
func (d *Directory) ReducesOverRate() bool { return d.reducesOverRate.Load() }

// Keys are the API keys of the state.
func (d *Directory) Keys() *apikey.Table { return &d.keys }

// WebSession is the session of a participant's orders over REST; 0: it has none.
func (d *Directory) WebSession(participant string) uint16 {
	number, _ := d.webSessions.Load(participant)
	session, _ := number.(uint16)
	return session
}

// TakesWebAccounts reports whether a REST order can have an account.
func (d *Directory) TakesWebAccounts() bool { return d.webAccounts.Load() }

// IsOmnibus reports whether a web session belongs to an omnibus participant.
func (d *Directory) IsOmnibus(session uint16) bool {
	is, _ := d.omnibus.Load(session)
	return is == true
}

// Currency is that of all prices.
func (d *Directory) Currency() string { return d.cfg.Currency }

// SetTimeZones publishes what TimeZones returns.
func (d *Directory) SetTimeZones(zones []*time.Location) { d.zones.Store(&zones) }

// TimeZones returns the time zones that the market has had, the present one last.
func (d *Directory) TimeZones() []*time.Location { return *d.zones.Load() }

// MissingSessions appends the commands that bring the sessions and accounts into the market that
// are missing there, or have other settings.
func (c *Config) MissingSessions(m *book.Market, q []book.Command) []book.Command {
	add := func(name, participant string, protocol book.Protocol, flags uint8) {
		if number, known := m.SessionByName(name); known {
			s := m.Session(number)
			if s.Protocol != protocol || (s.Flags^flags)&book.SessionSettings == 0 ||
				m.Behaviour() < book.SettingsBehaviour {
				return
			}
		}
		q = append(q, book.Command{Kind: book.AddSession, ClientID: book.MakeClientID(name), OrigID: book.MakeClientID(participant),
			Protocol: protocol, Flags: flags})
	}
	for _, s := range c.FIXSessions {
		add(s.Name(), s.Participant, book.FIX, s.Flags())
	}
	for _, a := range c.OUCHAccounts {
		add(a.Username, a.Participant, book.OUCH, a.Flags())
	}
	return q
}
