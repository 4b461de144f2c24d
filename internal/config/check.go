package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/logon"
	"exchange/internal/marketdata/web"
)

// Check says what is wrong with the configuration and what to do: all of it, one line each.
func (c *Config) Check() error {
	var all []error
	for _, p := range c.problems() {
		all = append(all, errors.New(p.Text))
	}
	return errors.Join(all...)
}

// checker collects what is wrong.
type checker struct {
	*Config
	found []Problem
}

// wrong notes a problem of a key, like members[0].http.
func (k *checker) wrong(key, format string, args ...any) {
	k.found = append(k.found, Problem{key: key, Text: fmt.Sprintf(format, args...)})
}

func (c *Config) problems() []Problem {
	k := &checker{Config: c}
	k.names()
	k.members()
	k.access()
	k.rings()
	k.choices()
	k.numbers()
	k.durations()
	k.reference()
	k.cover()
	if len(k.Instruments) == 0 && k.HasReferenceData() && !k.RolledOut {
		k.wrong("instruments", "instruments: none; add an [[instruments]] table, or leave out the participants, sessions and accounts too")
	}
	k.repeat("web", &c.Web, web.DefaultSettings(), func(w any) error { return w.(*Web).Check() })
	if c.Pprof != "" && !loopback(c.Pprof) {
		k.wrong("pprof", "pprof: %q; use an address of this host alone, like 127.0.0.1:6060: profiles show what the program has in memory", c.Pprof)
	}
	unclear := func(p Problem) bool { return strings.HasPrefix(p.key, "members[") }
	if err := c.checkListening(); err != nil && !slices.ContainsFunc(k.found, unclear) {
		k.wrong(k.listeningKey(err), "%v", err)
	}
	return k.found
}

func (k *checker) names() {
	if k.Cluster == "" {
		k.wrong("cluster", "cluster: empty; give the cluster a name")
	}
	if strings.ContainsFunc(k.Cluster, func(r rune) bool { return r <= ' ' || r == '/' || r == 0x7F }) {
		k.wrong("cluster", "cluster: %q; use a name without blanks and slashes", k.Cluster)
	}
	if k.Dir == "" {
		k.wrong("dir", "dir: empty; set the cluster's directory")
	}
	for _, path := range []struct{ key, dir string }{{"dir", k.Dir}, {"journal.dir", k.Journal.Dir}} {
		if strings.HasPrefix(path.dir, "~") || strings.HasPrefix(path.dir, "$") {
			k.wrong(path.key, "%s: %q: only a shell expands ~ and $NAME; write an absolute path", path.key, path.dir)
		}
	}
	if !ValidSession(k.FeedSession) {
		k.wrong("feed_session", "feed_session: %q; use 1 to 10 letters and digits", k.FeedSession)
	}
}

func (k *checker) day() {
	if _, err := time.LoadLocation(k.Day.TimeZone); err != nil {
		k.wrong("day.time_zone", "day.time_zone: %q is not known on this host; use a name like Europe/Berlin, or UTC",
			k.Day.TimeZone)
	}
	if _, known := k.Day.weekBegins(); !known {
		k.wrong("day.week_begins", "day.week_begins: %q; name a weekday in English, like Sunday", k.Day.WeekBegins)
	}
	if k.Day.BeginsAt == "" {
		return
	}
	if _, err := k.Day.beginsAt(); err != nil {
		k.wrong("day.begins_at", "day.begins_at: %q; write hours and minutes like '22:00'", k.Day.BeginsAt)
	}
	if _, err := NextSession(k.FeedSession); err != nil && ValidSession(k.FeedSession) {
		k.wrong("feed_session", "feed_session: %q; with day.begins_at it needs a number at its end, which is raised each day, like DAY0000001", k.FeedSession)
	}
}

func (k *checker) rings() {
	switch g := &k.Gateway; {
	case g.Rings == "":
	case !filepath.IsAbs(g.Rings):
		k.wrong("gateway.rings", "gateway.rings: %q; write the directory's absolute path, like '/run/exchange'", g.Rings)
	case g.TLSClientAuthority != "":
		k.wrong("gateway.rings", "gateway.rings: with gateway.tls_client_authority clients need a certificate, "+
			"which a shared-memory connection cannot show; remove one of the two")
	}
}

func (k *checker) choices() {
	for _, choice := range []struct {
		key, value string
		allowed    []string
	}{
		{"provider", k.Provider, []string{"shm", "tcp", "verbs"}},
		{"durability", k.Durability, durabilities},
		{"spin", k.Spin, []string{"busy", "adaptive", "park"}},
		{"gateway.serve", cmp.Or(k.Gateway.Serve, logon.ServeAll), []string{logon.ServeAll, logon.ServeLeader}},
		{"gateway.time_precision", k.Gateway.TimePrecision, []string{"ms", "us"}},
		{"access.http_administration", k.Access.HTTPAdministration, []string{AdministrationMembers, AdministrationNone}},
		{"log_level", k.LogLevel, []string{"debug", "info", "warn", "error"}},
	} {
		if !slices.Contains(choice.allowed, choice.value) {
			k.wrong(choice.key, "%s: %q; choose one of: %s", choice.key, choice.value,
				strings.Join(choice.allowed, ", "))
		}
	}
}

func (k *checker) numbers() {
	for _, b := range []struct {
		key       string
		v, lo, hi int
	}{
		{"limits.log_bytes", k.Limits.LogBytes, 1 << 16, 1 << 30},
		{"limits.inbox_commands", k.Limits.InboxCommands, 16, 1 << 20},
		{"limits.batch_commands", k.Limits.BatchCommands, 0, maxBatchCommands},
		{"limits.orders", k.Limits.Orders, 16, 1 << 26},
		{"limits.client_ids", k.Limits.ClientIDs, 16, 1 << 28},
		{"limits.reports_per_session", k.Limits.ReportsPerSession, 1024, 1 << 26},
		{"feed.max_packet_bytes", k.Feed.MaxPacket, 128, 1472}, {"feed.multicast_ttl", k.Feed.MulticastTTL, 1, 255},
		{"feed.max_snapshots", k.Feed.MaxSnapshots, 1, 1 << 16},
		{"feed.max_connections", k.Feed.MaxConnection, 0, 1 << 20},
		{"feed.max_connections_per_address", k.Feed.MaxPerAddress, 0, 1 << 20},
		{"feed.max_snapshots_per_address", k.Feed.MaxSnapshotsPerAddress, 0, 1 << 20},
		{"feed.new_connections_per_second", k.Feed.NewPerAddress, 0, 1 << 20},
		{"gateway.max_connections", k.Gateway.MaxConnections, 0, 1 << 20},
		{"gateway.max_connections_per_address", k.Gateway.MaxPerAddress, 0, 1 << 20},
		{"gateway.new_connections_per_second", k.Gateway.NewPerAddress, 0, 1 << 20},
		{"gateway.messages_per_second", k.Gateway.MessagesPerSecond, 0, 1 << 30},
		{"gateway.message_burst", k.Gateway.MessageBurst, 1, 1 << 30},
		{"gateway.max_refused", k.Gateway.MaxRefused, 0, 1 << 30},
		{"journal.max_behind_entries", k.Journal.MaxBehindEntries, 1, 1 << 40},
		{"journal.snapshot_entries", k.Journal.SnapshotEntries, 0, 1 << 40},
		{"journal.snapshots", k.Journal.Snapshots, 1, 100},
		{"journal.snapshot_bytes", k.Journal.SnapshotBytes, 1 << 20, 1 << 50},
		{"journal.archive_bytes", k.Journal.ArchiveBytes, 0, unlimitedBytes},
		{"journal.ids_in_memory", k.Journal.IDsInMemory, 0, 1 << 28},
		{"journal.ids_on_disk", k.Journal.IDsOnDisk, 0, 1 << 40},
		{"journal.away_bytes", k.Journal.AwayBytes, 1, 1 << 50},
		{"records.days", k.Records.Days, 0, UnlimitedDays},
		{"records.max_bytes", k.Records.MaxBytes, 256 << 20, unlimitedBytes},
		{"records.keep_free_bytes", k.Records.KeepFreeBytes, 256 << 20, 1 << 50},
		{"replication.port", k.Replication.Port, 0, 255}, {"replication.gid_index", k.Replication.GIDIndex, 0, 255},
		{"replication.traffic_class", k.Replication.TrafficClass, 0, 255},
		{"replication.service_level", k.Replication.ServiceLevel, 0, 15},
		{"replication.partition_key", k.Replication.PartitionKey, 0, 0xffff},
	} {
		if b.v < b.lo || b.v > b.hi {
			k.wrong(b.key, "%s: %d; it must lie in %d..%d", b.key, b.v, b.lo, b.hi)
		}
	}
	if k.Replication.PartitionKey == 0x8000 {
		k.wrong("replication.partition_key", "replication.partition_key: 0x8000 is only the membership bit; "+
			"add the partition's number, as in 0x8005")
	}
	for _, b := range []struct {
		key   string
		v, lo int
	}{{"limits.log_bytes", k.Limits.LogBytes, 1 << 16}, {"limits.inbox_commands", k.Limits.InboxCommands, 16}} {
		if b.v >= b.lo && b.v&(b.v-1) != 0 {
			k.wrong(b.key, "%s: %d; use a power of two, like %d", b.key, b.v, powerBelow(b.v))
		}
	}
	if n := k.Journal.ArchiveBytes; n > 0 && n < 1<<20 {
		k.wrong("journal.archive_bytes", "journal.archive_bytes: %d bytes are too few; write at least 1048576, or 0 for no archive", n)
	}
	if k.Feed.MaxKeptBytes < 0 {
		k.wrong("feed.max_kept_bytes", "feed.max_kept_bytes: %d; the day's feed needs memory, some 40 bytes for each message", k.Feed.MaxKeptBytes)
	}
}

func powerBelow(n int) int {
	p := 1
	for p <= n/2 {
		p *= 2
	}
	return p
}

func (k *checker) durations() {
	const ms, day = time.Millisecond, 24 * time.Hour
	for _, b := range []struct {
		key    string
		v      Duration
		lo, hi time.Duration
	}{
		{"follower_nap", k.FollowerNap, 10 * time.Microsecond, 2 * ms},
		{"replication.unreachable", k.Replication.Unreachable, 0, day},
		{"gateway.heartbeat_min", k.Gateway.HeartbeatMin, 0, 65535 * time.Second},
		{"gateway.heartbeat_max", k.Gateway.HeartbeatMax, time.Second, 65535 * time.Second},
		{"gateway.logon_timeout", k.Gateway.LogonTimeout, ms, day},
		{"gateway.logout_timeout", k.Gateway.LogoutTimeout, ms, day},
		{"gateway.write_timeout", k.Gateway.WriteTimeout, ms, day},
		{"gateway.sending_time_tolerance", k.Gateway.SendingTimeTolerance, ms, 365 * day},
		{"gateway.reconnect_grace", k.Gateway.ReconnectGrace, 0, day},
		{"gateway.cancel_grace", k.Gateway.CancelGrace, 0, day},
		{"gateway.market_data_interval", k.Gateway.MarketDataInterval, ms, time.Minute},
		{"feed.heartbeat", k.Feed.Heartbeat, ms, time.Minute},
		{"timing.heartbeat_interval", k.Timing.HeartbeatInterval, 100 * time.Microsecond, time.Minute},
		{"timing.commit_push", k.Timing.CommitPush, 0, time.Minute},
		{"timing.max_log_pin", k.Timing.MaxLogPin, ms, day}, {"journal.max_behind", k.Journal.MaxBehind, ms, time.Hour},
		{"journal.snapshot_every", k.Journal.SnapshotEvery, time.Second, 365 * day},
	} {
		if b.v.D() < b.lo || b.v.D() > b.hi {
			k.wrong(b.key, "%s: '%v'; it must lie in '%v' to '%v'", b.key, b.v, Duration(b.lo), Duration(b.hi))
		}
	}
	if _, err := k.Timing.suspectAfter(); err != nil {
		k.wrong("timing.suspect_after", "%v", err)
	}
	if k.Gateway.HeartbeatMin > k.Gateway.HeartbeatMax {
		k.wrong("gateway.heartbeat_min", "gateway.heartbeat_min: '%v' is above heartbeat_max, '%v'",
			k.Gateway.HeartbeatMin, k.Gateway.HeartbeatMax)
	}
}

// participants refuses names that the state machine cannot tell apart.
func (k *checker) participants() {
	known := map[string]string{}
	for _, p := range k.Participants {
		short := p[:min(len(p), book.ClientIDLen)]
		if other, taken := known[short]; taken && other != p {
			k.wrong("participants", "participants: %q and %q: the first %d characters have to differ", other, p,
				book.ClientIDLen)
		}
		known[short] = p
	}
}

func (k *checker) sessions() {
	names := map[string]bool{}
	for n := range k.FIXSessions {
		s := &k.FIXSessions[n]
		key := fmt.Sprintf("fix_sessions[%d]", n)
		if s.CheckName() != nil || names[s.Name()] {
			k.wrong(key, "fix_sessions: %q: sender and target are needed, 39 characters together, each pair once",
				s.Name())
		}
		names[s.Name()] = true
		k.repeat(key, s, FIXSession{}, func(s any) error {
			if err := s.(*FIXSession).CheckSettings(); err != nil {
				return fmt.Errorf("fix_sessions: %s: %w", s.(*FIXSession).Name(), err)
			}
			return nil
		})
		k.protection(key, "fix_sessions: "+s.Name(), s.Protection)
		if !slices.Contains(k.Participants, s.Participant) {
			k.wrong(key+".participant", "fix_sessions: %s: participant %q is not in participants%s", s.Name(),
				s.Participant, k.instead())
		}
		for _, name := range s.Captured() {
			if !slices.Contains(k.Participants, name) {
				k.wrong(key+".trade_capture", "fix_sessions: %s: trade_capture: %q is not in participants%s", s.Name(), name, k.instead())
			}
		}
	}
}

// instead lists the participants there are, if they are few.
func (k *checker) instead() string {
	if n := len(k.Participants); n == 0 || n > 10 {
		return ""
	}
	return "; choose one of: " + strings.Join(k.Participants, ", ")
}

// accounts checks each OUCH account, and how many they are together with the FIX sessions.
func (k *checker) accounts() {
	names := map[string]bool{}
	for n, a := range k.OUCHAccounts {
		name, err := strings.ToUpper(a.Username), a.Check()
		switch {
		case err != nil:
		case names[name]:
			err = fmt.Errorf("username %q: each once, whatever the case", a.Username)
		case !slices.Contains(k.Participants, a.Participant):
			err = fmt.Errorf("participant %q is not in participants", a.Participant)
		}
		names[name] = true
		key := fmt.Sprintf("ouch_accounts[%d]", n)
		if err != nil {
			k.wrong(k.keyIn(key, a, err), "ouch_accounts: %s: %v", a.Username, err)
		}
		k.protection(key, "ouch_accounts: "+a.Username, a.Protection)
	}
	if n, most := len(k.FIXSessions)+len(k.OUCHAccounts), k.BookLimits().Sessions; n > most {
		k.wrong("fix_sessions", "fix_sessions, ouch_accounts: there are too many together: %d, and the limit is %d", n, most)
	}
}

// repeat finds all that a check, which stops at the first fault, says of a table: what it named is
// set to a good value, and it is asked again. table is a pointer to a struct, good a struct of the
// same type.
func (k *checker) repeat(key string, table, good any, check func(any) error) {
	copied := reflect.New(reflect.TypeOf(good))
	copied.Elem().Set(reflect.ValueOf(table).Elem())
	for range copied.Elem().NumField() {
		err := check(copied.Interface())
		if err == nil {
			return
		}
		at := k.keyIn(key, copied.Elem().Interface(), err)
		k.wrong(at, "%v", err)
		i := slices.IndexFunc(reflect.VisibleFields(copied.Elem().Type()),
			func(f reflect.StructField) bool { return key+"."+f.Tag.Get("toml") == at })
		if i < 0 || reflect.DeepEqual(copied.Elem().Field(i).Interface(), reflect.ValueOf(good).Field(i).Interface()) {
			return
		}
		copied.Elem().Field(i).Set(reflect.ValueOf(good).Field(i))
	}
}

// keyIn finds the first key of a table that an error names and that has a value; without one it is
// the table.
func (k *checker) keyIn(key string, table any, err error) string {
	words := strings.FieldsFunc(err.Error(), func(r rune) bool { return r != '_' && (r < 'a' || r > 'z') })
	for _, word := range words {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(table)) {
			if f.Tag.Get("toml") == word && !reflect.ValueOf(table).FieldByIndex(f.Index).IsZero() {
				return key + "." + word
			}
		}
	}
	return key
}

// listeningKey finds what checkListening speaks of.
func (k *checker) listeningKey(err error) string {
	for n, m := range k.Members {
		if m.ID == k.ID && strings.HasPrefix(err.Error(), "members") {
			return k.keyIn(fmt.Sprintf("members[%d]", n), m, err)
		}
	}
	return k.keyIn("gateway", k.Gateway, err)
}

// hostOf is a host as addresses are compared by: every loopback address is "localhost", every
// wildcard "".
func hostOf(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil || loopback(address) {
		return "localhost"
	}
	if at, err := netip.ParseAddr(host); err == nil && at.IsUnspecified() {
		return ""
	}
	return strings.ToLower(host)
}

// portOf reads the port of HOST:PORT.
func portOf(address string) (int, error) { return portOn("tcp", address) }

// portOn is portOf for a network, tcp or udp.
func portOn(network, address string) (int, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || strings.ContainsAny(host, " \t/") {
		return 0, errors.New("is not HOST:PORT")
	}
	if _, err := netip.ParseAddr(host); err != nil && host != "" && strings.Trim(host, "0123456789.") == "" {
		return 0, errors.New("has no IP address before the colon")
	}
	n, err := net.LookupPort(network, port) // a service's name will do
	if err != nil {
		return 0, errors.New("has no port from 1 to 65535 after the colon")
	}
	return n, nil
}
