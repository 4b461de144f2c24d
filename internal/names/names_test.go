package names

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// servers answer each name with an address, an error, or silence until the lookup ends.
type servers struct{ answers sync.Map }

var (
	errSilent  = errors.New("silent")
	errFailing = &net.DNSError{Err: "server misbehaving", IsTemporary: true}
	errUnknown = &net.DNSError{Err: "no such host", IsNotFound: true}
)

func (s *servers) table() *table {
	return &table{lookup: func(ctx context.Context, host string) ([]netip.Addr, error) {
		answer, _ := s.answers.Load(host)
		if address, is := answer.(string); is {
			return []netip.Addr{netip.MustParseAddr(address)}, nil
		}
		if answer == errSilent {
			<-ctx.Done()
		}
		return nil, answer.(error)
	}}
}

// set changes an answer, and lets earlier answers and lookups end.
func (s *servers) set(host string, answer any) {
	s.answers.Store(host, answer)
	time.Sleep(lookupTimeout + 2*lifetime)
}

// within gives a lookup as long as a connection between replicas has.
func within(lookup func(context.Context, string) ([]netip.Addr, error), host string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 250*time.Millisecond)
	defer cancel()
	if found, err := lookup(ctx, host); err == nil {
		return found[0].String()
	}
	return ""
}

// inBubble returns what a story in virtual time has found wrong.
func inBubble(t *testing.T, story func(s *servers, want func(what, got, want string))) (wrong []string) {
	synctest.Test(t, func(*testing.T) {
		story(new(servers), func(what, got, want string) {
			if got != want {
				wrong = append(wrong, what+": "+strconv.Quote(got)+", want "+strconv.Quote(want))
			}
		})
		time.Sleep(lookupTimeout)
	})
	return wrong
}

func outagesOfNameServers(t *testing.T) []string {
	path := File(t.TempDir(), 1)
	return inBubble(t, func(s *servers, want func(what, got, want string)) {
		first := s.table()
		release := first.keep(path)
		s.set("a", errSilent)
		want("never answered", within(first.last, "a"), "")
		s.set("a", "192.0.2.1")
		want("answered", within(first.last, "a"), "192.0.2.1")
		s.set("a", "::ffff:192.0.2.2")
		want("moved", within(first.last, "a"), "192.0.2.2")
		for _, failure := range []error{errSilent, errFailing, errUnknown} {
			s.set("a", failure)
			want(failure.Error(), within(first.last, "a"), "192.0.2.2")
			restarted := s.table()
			restarted.recall(path)
			want(failure.Error()+" after a restart", within(restarted.last, "a"), "192.0.2.2")
		}
		release()
		s.set("a", "192.0.2.3")
		restarted := s.table()
		restarted.recall(path)
		want("moved during a restart", within(restarted.last, "a"), "192.0.2.3")
	})
}

func TestANameKeepsItsLastAddress(t *testing.T) {
	for _, wrong := range outagesOfNameServers(t) {
		t.Error(wrong)
	}
}

func TestOnlyWorkingNameServersRemoveAName(t *testing.T) {
	for _, wrong := range inBubble(t, func(s *servers, want func(what, got, want string)) {
		names := s.table()
		confirmed := func() string {
			within(names.last, "own")
			return within(names.confirmed, "other")
		}
		s.set("own", "192.0.2.1")
		s.set("other", "192.0.2.2")
		want("answered", confirmed(), "192.0.2.2")
		s.set("other", errSilent)
		want("silent", confirmed(), "192.0.2.2")
		s.set("other", errUnknown)
		want("removed", confirmed(), "")
		s.set("own", errUnknown)
		want("no name is known", confirmed(), "192.0.2.2")
	}) {
		t.Error(wrong)
	}
}

func TestADamagedFileAndAFullTable(t *testing.T) {
	path := filepath.Join(t.TempDir(), "names")
	if err := os.WriteFile(path, []byte(`{"a":["192.0.2`), 0o600); err != nil {
		t.Fatal(err)
	}
	names := new(table)
	names.recall(path)
	if len(names.names) != 0 {
		t.Errorf("a damaged file gives %v", names.names)
	}
	names.entry("used").used = time.Now()
	for i := range 2 * maxNames {
		names.entry(strconv.Itoa(i))
	}
	if len(names.names) != maxNames || names.names["used"] == nil {
		t.Errorf("%d names; the one in use: %v", len(names.names), names.names["used"])
	}
}

func TestDialTriesEachAddress(t *testing.T) {
	l, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	refusing, listening := netip.MustParseAddr("127.0.0.2"), netip.MustParseAddr("127.0.0.1")
	dialer := &net.Dialer{Timeout: time.Minute}
	conn, err := dialAny(t.Context(), dialer, []netip.Addr{refusing, refusing, listening}, port)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	l.Close()
	var first *net.OpError
	_, err = dialAny(t.Context(), dialer, []netip.Addr{listening, listening}, port)
	if !errors.Is(err, syscall.ECONNREFUSED) || !errors.As(err, &first) || first.Addr.String() != l.Addr().String() {
		t.Errorf("nobody listens: %v", err)
	}
}

func TestAMemberInADrillIsAHostOfItsOwn(t *testing.T) {
	own, other := netip.MustParseAddr("127.0.77.1"), netip.MustParseAddr("127.0.77.2")
	if !Local(other) {
		t.Error("outside of drills a loopback address is not local")
	}
	defer func(was func() netip.Addr) { ownHost = was }(ownHost)
	ownHost = func() netip.Addr { return own }
	if Local(other) || !Local(own) || !Local(netip.MustParseAddr("127.0.0.1")) {
		t.Error("a member in a drill trusts other addresses than its own and the operator's")
	}
	if from := fromOwnHost(new(net.Dialer)).LocalAddr.String(); from != "127.0.77.1:0" {
		t.Errorf("it connects from %s", from)
	}
}
