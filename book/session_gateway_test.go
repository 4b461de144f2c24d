package book

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"
)

// marketWithGateways returns a market with the gateways 1 and 2, and with a FIX session that has
// logged on at gateway 1.
func marketWithGateways(behaviour byte) *Market {
	m := marketWithRecords(behaviour)
	logon := Command{Kind: Logon, Protocol: FIX, Session: 1, InSeq: 1, Time: second}
	logon.LogonAt(1, 0)
	for _, c := range []Command{
		{Kind: AddParticipant, ClientID: ClientID{'F'}},
		{Kind: AddSession, ClientID: ClientID{'S'}, OrigID: ClientID{'F'}, Protocol: FIX},
		GatewayCommand(GatewayOpens, 1, GatewayStream{Number: 7}), GatewayCommand(GatewayOpens, 2, GatewayStream{Number: 9}),
		logon, GatewayCommand(GatewayAdvances, 1, GatewayStream{Number: 7, Offset: 96}),
	} {
		m.Apply(&c, nil)
	}
	return m
}

// logonAt2 applies a Logon at gateway 2, and returns the kinds and Codes of the resulting events.
func logonAt2(m *Market, code byte, at int64) string {
	c, all := Command{Kind: Logon, Protocol: FIX, Session: 1, InSeq: 2, Code: code, Time: at}, []string{}
	c.LogonAt(2, 0)
	for _, e := range m.Apply(&c, nil) {
		all = append(all, e.Kind.String()+" "+string(rune(e.Code)))
	}
	return strings.Join(all, ", ")
}

func TestGatewaysNeedTheirRules(t *testing.T) {
	m := marketWithGateways(GatewayVersion - 1)
	if got := logonAt2(m, 0, 2*second); got != "message A" || m.HasGateways() || m.GatewayOf(1) != 0 ||
		bytes.Contains(m.AppendSnapshot(nil), []byte("gateways")) {
		t.Errorf("a second Logon gives %s; gateways: %v; the session is at %d", got, m.HasGateways(), m.GatewayOf(1))
	}
}

func TestAContestGoesOnAfterARestore(t *testing.T) {
	m := marketWithGateways(NewestVersion)
	if got := logonAt2(m, 0, 2*second); got != "message 1, dropped U" {
		t.Fatalf("a second Logon gives %s", got)
	}
	snapshot := m.AppendSnapshot(nil)
	// These are the expected bytes of the snapshot section: 16 GatewayStream values, and then each
	// session's connection to a gateway.
	stored, _ := hex.DecodeString("0700000000000000" + "6000000000000000" + "01" + "0900000000000000" + "0000000000000000" +
		"01" + strings.Repeat("00", 14*17) + "0100" + "0100" + "01000000" + "0094357700000000" + "0200000000000000")
	if _, section, _ := bytes.Cut(snapshot, []byte("gateways")); !bytes.HasPrefix(section[4:], stored) {
		t.Errorf("the section has changed: %x", section)
	}
	restored, err := RestoreMarket(m.limits, snapshot)
	if err != nil || restored.Hash() != m.Hash() || restored.GatewayStream(1) != (GatewayStream{7, 96, true}) {
		t.Fatalf("restored: %v", err)
	}
	for _, m := range []*Market{m, restored} {
		early, due := logonAt2(m, SessionInUse, 3*second-1), logonAt2(m, SessionInUse, 3*second)
		if early != "dropped U" || due != "message A" || m.GatewayOf(1) != 2 {
			t.Errorf("within the second: %s; after it: %s; the session is at %d", early, due, m.GatewayOf(1))
		}
	}
}

func TestAGatewayThatClosesLeavesItsSessionsConnected(t *testing.T) {
	for _, code := range []byte{GatewayCloses, GatewayOpens} {
		m, c := marketWithGateways(NewestVersion), GatewayCommand(code, 1, GatewayStream{Number: 8})
		if events := m.Apply(&c, nil); len(events) > 0 || !m.Session(1).Connected || m.GatewayOf(1) != 0 {
			t.Errorf("%c: %d events; the session is at %d", code, len(events), m.GatewayOf(1))
		}
		if got := logonAt2(m, 0, 2*second); got != "message A" {
			t.Errorf("%c: a Logon elsewhere gives %s", code, got)
		}
	}
}
