package rdmaiotest

import (
	"bytes"
	"testing"

	"exchange/rdmaio"
)

// grantOfAWrite revokes the permission while WRITEs are in flight, and grants it again at once.
// Those WRITEs belong to the old grant, so they must not change the memory after the revocation. A
// WRITE that is posted under the new grant must succeed.
func grantOfAWrite(t *testing.T, f *Fabric) {
	hosts := startHosts(t, f, 2)
	w, o := hosts[1], hosts[2]
	for round := range f.rounds(200) {
		o.grant(1, 0, rdmaio.RemoteWrite)
		const length = 2048
		posted := w.postBurst(round, 10, length)
		o.grant(1, 0, 0)
		then := bytes.Clone(o.mem[0])
		o.grant(1, 0, rdmaio.RemoteWrite)
		for range posted {
			c := w.next()
			placed := bytes.Count(then[c.ID*length:][:length], []byte{byte(round + 1)})
			if c.Status == rdmaio.Success && placed != length {
				t.Fatalf("round %d: write %d succeeded with %d of %d bytes placed under its grant", round, c.ID, placed, length)
			}
		}
		for range 5 { // let any WRITEs that are still in flight arrive
			f.advance()
		}
		if !bytes.Equal(then, o.mem[0]) {
			t.Fatalf("round %d: a write landed under a later grant than its own", round)
		}
		for try := 0; ; try++ {
			if w.pairs[2][0].State() == rdmaio.StateReady && w.write(2, 0, 0, "new grant") == rdmaio.Success {
				break
			}
			if try == 2 {
				t.Fatalf("round %d: the new grant is refused", round)
			}
			reconnect(t, f, hosts)
		}
		if string(o.mem[0][:9]) != "new grant" {
			t.Fatalf("round %d: memory %q", round, o.mem[0][:9])
		}
	}
}
