package gateway

import (
	"errors"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/logon"
	"exchange/ouch/soupbin"
)

// Whoever guesses is slowed down; the same account from elsewhere, and others from the same
// address, are not.
func TestFailedLogonsAreDelayed(t *testing.T) {
	var f failures
	bad, good := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	now := int64(time.Hour)
	wait := func(account string, from netip.Addr) time.Duration {
		t.Helper()
		d, why := f.wait(account, from, now)
		if why != nil {
			t.Fatalf("%s from %v: %v", account, from, why)
		}
		return d
	}
	for i, want := range []time.Duration{0, 0, 0, 100 * time.Millisecond, 200 * time.Millisecond, 400 * time.Millisecond} {
		d := wait("A", bad)
		if d != want {
			t.Errorf("try %d waits %v, want %v", i+1, d, want)
		}
		now += int64(d)
		f.note("A", bad, false, now)
	}
	if d := wait("A", good) + wait("B", bad); d != 0 {
		t.Errorf("others wait %v", d)
	}
	now += int64(time.Second)
	if d := wait("A", bad); d != 0 {
		t.Errorf("after the pause one waits %v", d)
	}
	refused := 0
	for range 100 { // at once
		if _, why := f.wait("A", bad, now); errors.Is(why, errFailedOften) {
			refused++
		}
	}
	if refused < 90 {
		t.Errorf("%d of 100 that come at once are refused", refused)
	}
	now += int64(failureExpiry) + int64(time.Minute)
	f.note("A", bad, true, now)
	if d := wait("A", bad); d != 0 {
		t.Errorf("after a right logon one waits %v", d)
	}
	if n := f.count.Load(); n != 6 {
		t.Errorf("%d failures counted", n)
	}
}

// Guesses that come at once are delayed too, but for the first few.
func TestGuessesThatComeAtOnce(t *testing.T) {
	var f failures
	var free atomic.Int32
	var all sync.WaitGroup
	for range 100 {
		all.Go(func() {
			delayed := false
			_, _ = f.checked("A", netip.MustParseAddr("192.0.2.1"), func() int64 { return int64(time.Hour) },
				func(time.Duration) { delayed = true },
				func() bool {
					if !delayed {
						free.Add(1)
					}
					time.Sleep(time.Millisecond)
					return false
				})
		})
	}
	all.Wait()
	if free.Load() >= 2*failuresOfAccount || f.count.Load() != 100 || len(f.checks.of) != 0 {
		t.Errorf("%d free checks, %d failures, %d turns kept", free.Load(), f.count.Load(), len(f.checks.of))
	}
}

// Logons of one address that wait for a hash delay neither other addresses nor known passwords.
func TestAnAddressHasOnePlaceInTheQueueForHashes(t *testing.T) {
	hash, _ := parsePasswordHash(logon.HashPassword("right", logon.PassingHashCost), false)
	c, bad, good := newLogonChecker(), netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	check := func(password string, from netip.Addr) bool {
		_, right := c.check(&hash, book.ClientID{}, from, []byte(password))
		return right
	}
	end := c.addresses.take(bad, 1) // as if its first hash took long
	var guessed atomic.Int32
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			check("wrong", bad)
			guessed.Add(1)
		})
	}
	time.Sleep(20 * time.Millisecond)
	if !check("right", good) || !check("right", bad) || guessed.Load() != 0 {
		t.Errorf("the right password is refused, or %d guesses passed their address's turn", guessed.Load())
	}
	end()
	all.Wait()
}

// An address that tries one account after the other is slowed down too.
func TestFailedLogonsOfAnAddress(t *testing.T) {
	var f failures
	at := netip.MustParseAddr("192.0.2.1")
	now := int64(time.Hour)
	for i := range failuresOfAddress {
		f.note(strings.Repeat("x", i+1), at, false, now)
	}
	if d, why := f.wait("another", at, now); d != firstDelay || why != nil {
		t.Errorf("%v %v", d, why)
	}
}

// Behind a proxy, a client that makes up names has the address of all others.
func TestMadeUpNamesDelayNoOperator(t *testing.T) {
	at, now := netip.MustParseAddr("192.0.2.1"), int64(time.Hour)
	o := NewOperators([]logon.Operator{{Name: "ann", PasswordHash: logon.HashPassword("right", logon.PassingHashCost)}}, func() int64 { return now })
	for i := range 2 * failuresOfAddress {
		now += int64(longestDelay)
		if _, err := o.Login(strings.Repeat("x", i+1), "wrong", at); err != errLogin {
			t.Fatal(err)
		}
	}
	if d, _ := o.failures.of(false).wait("another", at, now); d != longestDelay {
		t.Errorf("a further name waits %v", d)
	}
	if _, err := o.Login("ann", "right", at); err != nil || o.failures.count() != 2*failuresOfAddress {
		t.Errorf("after %d failures the operator gets: %v", o.failures.count(), err)
	}
}

// One client with a wrong password that tries for ever does not hold up the others of its address.
func TestFailedLogonsOfOneClient(t *testing.T) {
	var f failures
	at := netip.MustParseAddr("192.0.2.1")
	now := int64(time.Hour)
	for range 10 * failuresOfAddress {
		f.note("wrong", at, false, now)
		now += int64(time.Second)
	}
	if d, why := f.wait("right", at, now); d != 0 || why != nil {
		t.Errorf("another client waits %v: %v", d, why)
	}
	if d, why := f.wait("wrong", at, now); d == 0 && why == nil {
		t.Error("the client itself does not wait")
	}
}

// A hashed OUCH password is right in any case of its letters; a wrong one is counted. What a leader
// has found right is not hashed again by the next.
func TestOUCHPasswordHash(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) {
		c.OUCHAccounts[0].Password, c.OUCHAccounts[0].PasswordHash = "", logon.HashPassword("SECRET1", logon.PassingHashCost)
	})
	login := func(password string) (answer soupbin.PacketType) {
		t.Helper()
		conn := v.dial()
		c := soupbin.MakeClient(soupbin.Session{}, 1)
		if _, err := conn.Write(c.Login(nil, "OUCH1", password, 0)); err != nil {
			t.Fatal(err)
		}
		buf := make([]byte, 64)
		_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := conn.Read(buf); err != nil {
			t.Fatal(err)
		}
		return soupbin.PacketType(buf[2])
	}
	if a := login("Secret1"); a != soupbin.LoginAccepted {
		t.Errorf("the right password: %c", a)
	}
	if a := login("secret2"); a != soupbin.LoginRejected {
		t.Errorf("a wrong password: %c", a)
	}
	if _, n := v.e.FailedLogons(); n != 1 {
		t.Errorf("%d failed logins counted", n)
	}
	v.leadAnew()
	stopHashing(t)
	if a := login("secret1"); a != soupbin.LoginAccepted {
		t.Errorf("the right password at the next leader: %c", a)
	}
}
