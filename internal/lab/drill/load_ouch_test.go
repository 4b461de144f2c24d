package drill

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/wait"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// An exchange that gives a second login another stream than the first one fails the drill.
func TestAnOUCHStreamIsReadAgain(t *testing.T) {
	for again, want := range map[string]string{"SE": "", "SS": "OUCH1: message 2 of 2 was another one"} {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		var work sync.WaitGroup
		work.Go(func() {
			for _, events := range []string{"SE", again} {
				conn, err := port.Accept()
				if err != nil {
					return
				}
				stream := soupbin.AppendPacket(nil, soupbin.LoginAccepted, fmt.Appendf(nil, "%10s%20d", "DAY", 1))
				for _, event := range []byte(events) {
					r := ouch.Report{Type: ouch.SystemEvent, Event: event}
					stream = soupbin.AppendPacket(stream, soupbin.Sequenced, r.AppendTo(nil))
				}
				_, _ = conn.Write(stream)
				_, _ = io.Copy(io.Discard, conn)
				conn.Close()
			}
		})
		l := newOUCHLoad(cluster.Account{Username: "OUCH1"}, []string{port.Addr().String()}, nil, Options{}, 0)
		l.start(t.Context(), &work)
		wait.Until(t.Context(), func() (all bool) {
			l.Locked(func(int64) { all = l.content.len == 3 })
			return all
		})
		r, got := Report{}, ""
		l.judge(&r, func(format string, args ...any) { got += fmt.Sprintf(format, args...) })
		if !strings.HasPrefix(got, want) || r.Safe() != (want == "") || r.OUCHMessages != 2 {
			t.Errorf("%s: %d messages, safe %v: %q", again, r.OUCHMessages, r.Safe(), got)
		}
		port.Close()
		work.Wait()
	}
}
