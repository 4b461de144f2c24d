package gateway

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/ouch"
	"exchange/ouch/soupbin"

	"github.com/rs/zerolog"
)

// Directory is what the gateways may know of the replicated state: who may log on, and what is
// traded. It changes when instruments are listed or sessions added, which the loop publishes as a
// new view; views are never changed.
type Directory struct {
	cfg     *Config
	checker *logonChecker
	serving atomic.Bool                       // this replica leads and takes orders
	details atomic.Pointer[book.DetailsTable] // what owners said of their orders
	// earliest is the state machine's time when this replica began to take orders, ns since the
	// Unix epoch: it never falls, though our clock may be behind it.
	earliest atomic.Int64
	// proofs are those of the sessions' last logons before that moment, by session.
	proofs atomic.Pointer[[]book.ClientID]
	// histories are those that ExecIDs name, the oldest first; nil: there are none.
	histories atomic.Pointer[[]History]
	logons    logons
	log       *zerolog.Logger
	view      atomic.Pointer[directoryView]
	zones     atomic.Pointer[[]*time.Location]
}

type directoryView struct {
	instruments []fix.Instrument // by number; 0 is none
	bySymbol    map[string]uint16
	// the same for OUCH
	padded   []ouch.Instrument
	byPadded map[ouch.Symbol]uint16
}

func newDirectory(cfg *Config, log *zerolog.Logger) *Directory {
	d := &Directory{cfg: cfg, log: log, checker: newLogonChecker()}
	d.logons.streams.Store(new(soupbin.Session))
	d.NameStreams(cfg.FeedSession)
	d.Readmit(cfg.FIXSessions, cfg.OUCHAccounts)
	d.view.Store(&directoryView{instruments: make([]fix.Instrument, 1), bySymbol: map[string]uint16{},
		padded: make([]ouch.Instrument, 1), byPadded: map[ouch.Symbol]uint16{}})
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

// Instrument finds an instrument by symbol.
func (d *Directory) Instrument(symbol []byte) (fix.Instrument, bool) {
	v := d.view.Load()
	n, ok := v.bySymbol[string(symbol)]
	if !ok {
		return fix.Instrument{}, false
	}
	return v.instruments[n], true
}

// InstrumentByNumber finds an instrument by its number.
func (d *Directory) InstrumentByNumber(number uint16) (fix.Instrument, bool) {
	v := d.view.Load()
	if number == 0 || int(number) >= len(v.instruments) {
		return fix.Instrument{}, false
	}
	return v.instruments[number], true
}

// ListInstrument publishes an instrument. The loop's.
func (d *Directory) ListInstrument(number uint16, symbol string, tick, lot int64) {
	v := *d.view.Load()
	v.instruments, v.bySymbol = slices.Clone(v.instruments), maps.Clone(v.bySymbol)
	v.padded, v.byPadded = slices.Clone(v.padded), maps.Clone(v.byPadded)
	for len(v.instruments) <= int(number) {
		v.instruments, v.padded = append(v.instruments, fix.Instrument{}), append(v.padded, ouch.Instrument{})
	}
	v.instruments[number] = fix.Instrument{Symbol: symbol, Number: number, Tick: tick, Lot: lot}
	v.padded[number] = ouch.Instrument{Symbol: ouch.MakeSymbol(symbol), Number: number, Tick: tick, Lot: lot}
	v.bySymbol[symbol], v.byPadded[ouch.MakeSymbol(symbol)] = number, number
	d.view.Store(&v)
}

// DescribedBy lets reports bring back what owners said of their orders: it lies in the market's
// table, which connections may read while the loop goes on.
func (d *Directory) DescribedBy(m *book.Market) { d.details.Store(m.Details()) }

// Details gives what the owner said of an order, by the number that an event has.
func (d *Directory) Details(number uint32) (book.Details, bool) {
	table := d.details.Load()
	if table == nil { // a gateway without a replica
		return book.Details{}, false
	}
	return table.Get(number)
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
		q = append(q, book.Command{Kind: book.AddSession, ClientID: clientID(name), OrigID: clientID(participant),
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

func clientID(s string) (id book.ClientID) {
	copy(id[:], s)
	return id
}
