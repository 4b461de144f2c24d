package logon

import (
	"reflect"
	"strings"
	"testing"
)

const storedHash = "$argon2id$v=19$m=1024,t=1,p=1$c2FsdHNhbHQ$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

// The texts are in journals: they must stay as they are.
func TestSettingsHaveOneText(t *testing.T) {
	session := FIXSession{Sender: "A>B", Target: "X", Username: "u", PasswordHash: storedHash, CancelOnDisconnect: true,
		MayReset: true, Version: "FIX.4.2", Networks: []string{"10.0.0.0/8"}, Certificate: "c", ResetOnLogon: true,
		NextExpected: true, TimePrecision: "us", TimeTolerance: seconds(90), HeartbeatMin: seconds(2),
		HeartbeatMax: seconds(3), CancelGrace: new(seconds(4)), MessagesPerSecond: -1, CancelSparesGTC: true,
		CancelSparesLogout: true, IgnoreTags: []int{9001}, EchoTags: []int{9002}}
	want := `{"cancel_grace":"4s","cancel_spares_gtc":true,"cancel_spares_logout":true,"certificate":"c",` +
		`"echo_tags":[9002],"heartbeat_max":"3s","heartbeat_min":"2s","ignore_tags":[9001],"messages_per_second":-1,` +
		`"networks":["10.0.0.0/8"],"next_expected":true,"password_hash":"` + storedHash + `","reset_on_logon":true,` +
		`"sending_time_tolerance":"1m30s","time_precision":"us","username":"u","version":"FIX.4.2"}`
	if session.Text() != want {
		t.Errorf("%s\nwant\n%s", session.Text(), want)
	}
	for _, s := range []FIXSession{session, {Sender: "A", Target: "B>X", DropCopy: true}} {
		if got, err := ParseFIXSession(s.Name(), s.Flags(), s.Text()); err != nil || !reflect.DeepEqual(got, s) {
			t.Errorf("%+v, %v; want %+v", got, err, s)
		}
	}
	bare := FIXSession{Sender: "A", Target: "X", Participant: "F", Networks: []string{}, Password: "secret"}
	if bare.Text() != "{}" {
		t.Errorf("a session without settings: %s", bare.Text())
	}
	account := OUCHAccount{Username: "O1", PasswordHash: storedHash, Firm: "F", Firms: []string{"G"},
		CancelOnDisconnect: true, MaxRate: 5, Certificate: "c", SelfTrade: "decrement"}
	want = `{"certificate":"c","firm":"F","firms":["G"],"max_rate":5,"password_hash":"` + storedHash +
		`","self_trade":"decrement"}`
	if got, err := ParseOUCHAccount("O1", account.Flags(), want); err != nil || account.Text() != want ||
		!reflect.DeepEqual(got, account) {
		t.Errorf("%+v, %v, %s", got, err, account.Text())
	}
	operator := Operator{Name: "ann", PasswordHash: storedHash}
	if got, err := ParseOperator("ann", operator.Text()); err != nil || got != operator {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestPlainPasswordIsStoredAsItsHash(t *testing.T) {
	text := func(name, password string) string { return OUCHAccount{Username: name, Password: password}.Text() }
	const want = `{"password_hash":"$argon2id$v=19$m=1024,t=1,p=1$5os4nyIpYHDAVUQt2tytUQ$OJcfv/zlGPix4mPpz7No2tx+UIekyV0lN+r34MoZQm0"}`
	if got := text("O1", "secret"); got != want || text("o1", "SECRET") != want {
		t.Errorf("%s, want %s", got, want)
	}
	if text("O2", "secret") == want || text("O1", "other") == want {
		t.Error("another account or password has the same hash")
	}
}

func TestStoredSettingsAreChecked(t *testing.T) {
	for text, why := range map[string]string{
		``: "cannot be read", `{"later":1}`: "does not know the stored setting later", `{"networks":1}`: "networks",
		`{"password_hash":"x"}`: "not an argon2id hash", `{"version":"FIX.1"}`: "choose one of",
	} {
		if _, err := ParseFIXSession("A>X", 0, text); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v, want %q", text, err, why)
		}
	}
}
