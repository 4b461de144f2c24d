package glimpse_test

import (
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"exchange/marketdata/feed"
	"exchange/marketdata/glimpse"
)

// This test checks all bytes of one connection. The expected bytes follow the layouts in GLIMPSE
// 5.0 and SoupBinTCP 3.00, and do not come from this module's encoders.
func TestASnapshotByteForByte(t *testing.T) {
	const (
		tracked   = "\x00\x00" + "\x00\x00\x00\x00\x01\x00" // tracking number, time
		ofStock   = "\x00\x01" + tracked
		event     = "S" + "\x00\x00" + tracked + "Q"
		directory = "R" + ofStock + "ABC     " + "Q" + "N" + "\x00\x00\x00\x64" + "N" + "C" + "Z " + "P" + "N" + "N" + "1" + "N" + "\x00\x00\x00\x00" + "N"
		trading   = "H" + ofStock + "ABC     " + "T" + " " + "    "
		halted    = "H" + ofStock + "ABC     " + "H" + " " + "T1  "
		order     = "\x00\x00\x00\x00\x00\x00\x00" // the first 7 bytes of an order reference
		at10      = "ABC     " + "\x00\x01\x86\xa0"
		firm      = "F" + ofStock + order + "\x02" + "B" + "\x00\x00\x00\x05" + at10 + "FIRM"
	)
	store := feed.NewStore(0)
	for i, message := range []string{
		event, directory, trading,
		"A" + ofStock + order + "\x01" + "B" + "\x00\x00\x00\x64" + at10,
		firm,
		"E" + ofStock + order + "\x01" + "\x00\x00\x00\x1e" + order + "\x01",
		halted,
	} {
		store.Append(uint64(i+1), []byte(message))
	}
	store.Publish()
	address, _, _ := port(t, store, glimpse.KeeperConfig{}, glimpse.ServerConfig{})
	login := func(number int) string {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(patience))
		fmt.Fprintf(conn, "\x00\x2fL%-6s%-10s%10s%20d", "user", "word", "", number)
		answer, err := io.ReadAll(conn)
		if err != nil {
			t.Fatal(err)
		}
		return string(answer)
	}
	want := fmt.Sprintf("\x00\x1fA%10s%20d", session(t), 1) +
		"\x00\x0dS" + event +
		"\x00\x28S" + directory +
		"\x00\x1aS" + halted +
		"\x00\x25S" + "A" + ofStock + order + "\x01" + "B" + "\x00\x00\x00\x46" + at10 +
		"\x00\x29S" + firm +
		"\x00\x16S" + "G" + "                   8" +
		"\x00\x01Z"
	if got := login(1); got != want {
		t.Errorf("the snapshot is\n%q, want\n%q", got, want)
	}
	if got := login(2); got != "\x00\x02JS" {
		t.Errorf("a login for message 2 gets %q", got)
	}
}
