package memory

import (
	"bytes"
	"testing"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/testnet"
)

// Messages of all lengths arrive whole and in their places, over each provider that this host can
// run.
func TestMessages(t *testing.T) {
	for _, provider := range []string{"shm", "tcp"} {
		t.Run(provider, func(t *testing.T) {
			if err := replica.CanRun(provider); err != nil {
				t.Skip(err)
			}
			p := Place{
				Cluster: "test", Provider: provider, Dir: t.TempDir(), Replica: testnet.Address(t, "127.0.0.1"), Client: testnet.Address(t, "127.0.0.1"),
			}
			var ends [2]*Link
			for i := range ends {
				var err error
				ends[i], err = Open(p, i+1)
				if err != nil {
					t.Fatal(err)
				}
				defer ends[i].Close()
			}
			both := func() (ready int) {
				for _, l := range ends {
					if ok, err := l.Poll(); err != nil {
						t.Fatal(err)
					} else if ok {
						ready++
					}
				}
				return ready
			}
			until := time.Now().Add(time.Minute)
			for both() < 2 && time.Now().Before(until) {
				time.Sleep(time.Millisecond)
			}
			want := bytes.Repeat([]byte("0123456789abcdef"), MaxBody/16+1)
			for n := uint64(1); n <= 5*Slots; n++ {
				from, to, length := ends[n%2], ends[(n+1)%2], int(n*31)%(MaxBody+1)
				copy(from.Body(n), want[:length])
				if err := from.Send(n, 3, length); err != nil {
					t.Fatal(err)
				}
				for {
					got, kind, ok := to.Receive(nil, n)
					if ok {
						if kind != 3 || !bytes.Equal(got, want[:length]) {
							t.Fatalf("message %d: kind %d, %d bytes, want %d", n, kind, len(got), length)
						}
						break
					}
					both()
					if time.Now().After(until) {
						t.Fatalf("message %d does not arrive", n)
					}
				}
				if _, _, ok := to.Receive(nil, n+Slots); ok {
					t.Fatal("a message is taken for the next one in its slot")
				}
			}
		})
	}
}
