package gateway

import (
	"bytes"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"exchange/internal/logon"
	"exchange/internal/testnet"

	"github.com/rs/zerolog"
)

const logonWithPassword = fixLogon + "553=CLIENT1|554=secret-word|"

// openLoggingVenue opens a venue that logs all FIX messages but those of CLIENT2.
func openLoggingVenue(t *testing.T, log *notes) *venue {
	t.Cleanup(func() {
		if strings.Contains(log.String(), "secret") {
			t.Errorf("a password is in the log: %s", log)
		}
	})
	return openVenue(t, log, func(c *Config) {
		c.ShowFIX, c.SampleTraders = true, []string{"CLIENT2"}
		c.FIXSessions[0].Username = "CLIENT1"
		c.FIXSessions[0].PasswordHash = logon.HashPassword("secret-word", logon.PassingHashCost)
	})
}

func (n *notes) await(t *testing.T, text string) {
	t.Helper()
	testnet.Until(t, func() bool { return strings.Contains(n.String(), text) }, "the log lacks %s: %s", text, n)
}

// framed returns a message whose BodyLength is too large by excess.
func framed(version, body string, excess int) []byte {
	message := fmt.Appendf(nil, "8=%s\x019=%d\x01%s", version, len(body)+excess, strings.ReplaceAll(body, "|", "\x01"))
	sum := byte(0)
	for _, b := range message {
		sum += b
	}
	return fmt.Appendf(message, "10=%03d\x01", sum)
}

func TestARefusedLogonIsLoggedWithWhatWasExpected(t *testing.T) {
	var log notes
	v := openLoggingVenue(t, &log)
	good := "35=A|34=1|49=CLIENT1|56=EXCHANGE|52=" + time.Now().UTC().Format("20060102-15:04:05|") + logonWithPassword
	with := func(right, wrong string) []byte { return framed("FIX.4.4", strings.Replace(good, right, wrong, 1), 0) }
	for expected, message := range map[string][]byte{
		"MsgType (35) A":                         with("35=A", "35=D"),
		"BeginString (8) FIX.4.4":                framed("FIX.4.2", good, 0),
		"CLIENT1 and TargetCompID (56) EXCHANGE": with("56=EXCHANGE", "56=secret-word"),
		"DROP and TargetCompID (56) EXCHANGE":    with("49=CLIENT1|56=EXCHANGE", "49=EXCHANGE|56=DROP"),
		"(49) of a configured session":           with("49=CLIENT1", "49=secret-word"),
		"SendingTime (52) in UTC, within 2m0s":   with("52=20", "52=21"),
		"MsgSeqNum (34) 1 or higher":             with("34=1", "34=0"),
		"EncryptMethod (98) 0":                   with("98=0|", ""),
		`"reason":"Required tag missing`:         with("108=30|", ""),
		"HeartBtInt (108) from ":                 with("108=30", "108=9999"),
		"only valid fields":                      with("98=0", "98=0|44=1|925=secret|95=8|96=a|secret"),
		"has no tag 554":                         with("553=CLIENT1|554", "553"),
		"at most 4096 bytes":                     framed("FIX.4.4", good, 5000),
		fmt.Sprint("BodyLength (9) ", len(good)): framed("FIX.4.4", good, -3),
		"as many bytes as BodyLength":            framed("FIX.4.4", good, 30),
		"the byte SOH":                           []byte("8=FIX.4.4|9=99|" + good),
		"do not begin with 8=FIX":                []byte("\x00\x2fLOUCH1 secret"),
	} {
		v.pass(time.Second) // The limit on lines starts anew.
		before := strings.Count(log.String(), "FIX logon refused")
		c := v.call("CLIENT1", nil)
		_, _ = c.conn.Write(message)
		_ = c.conn.(*net.TCPConn).CloseWrite()
		c.refused()
		testnet.Until(t, func() bool { return strings.Count(log.String(), "FIX logon refused") > before }, "no line: %s", expected)
		log.await(t, expected)
	}
}

func TestGarbledMessagesAndLogoutTextsAreLogged(t *testing.T) {
	var log notes
	v := openLoggingVenue(t, &log)
	sample := v.call("CLIENT2", nil)
	sample.send("A", fixLogon)
	sample.expect("35=A")
	c := v.call("CLIENT1", nil)
	for _, b := range c.message("A", logonWithPassword) {
		_, _ = c.conn.Write([]byte{b})
	}
	c.expect("35=A")
	log.await(t, "|553=CLIENT1|554=***|10=")
	log.await(t, "|35=A|34=1|49=EXCHANGE|")

	head, sum, _ := bytes.Cut(c.message("0", ""), []byte("\x0110="))
	fmt.Fprintf(c.conn, "%s\x0110=999\x01", head)
	log.await(t, fmt.Sprintf(`"reason":"CheckSum is wrong","expected":"CheckSum (10) %s","sender":"CLIENT1"`, sum[:3]))
	c.seq--
	c.send("5", "58=bye\x1b[2J\n\u009b secret-word|")
	log.await(t, `"text":"bye\\x1b[2J\\n\\u009b ***","sender":"CLIENT1"`)
	if strings.Contains(log.String(), "=CLIENT2") || strings.Count(log.String(), `"FIX in"`) != 3 {
		t.Errorf("the log must have three messages from CLIENT1, and none of the sample trader: %s", &log)
	}
}

func TestLinesAboveTheLimitAreCounted(t *testing.T) {
	var log notes
	now := int64(0)
	e := &Entry{on: Exchange{Log: zerolog.New(&log), Monotonic: func() int64 { return now }}}
	c := &fixClient{client: &client{g: &gateway{e: e}}, Directory: new(Directory)}
	mistakes := func() {
		c.NoteGarbled("", func() string { return "" })
		c.NoteLogout(nil)
		c.logRefusedLogon("")
	}
	for range refusalsASecond + 7 {
		mistakes()
	}
	now += int64(time.Second)
	mistakes()
	if strings.Count(log.String(), "\n") != 3*(refusalsASecond+1) || strings.Count(log.String(), `"not_logged_before":7`) != 3 {
		t.Errorf("the log is: %s", &log)
	}
}
