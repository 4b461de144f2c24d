//go:build long

package reports

import "testing"

// A replica that was down replays the reports of many busy sessions.
func TestALongReplayTakesBoundedMemory(t *testing.T) {
	const sessions, each = 6, 1 << 20
	replayed := newHost(t, t.TempDir()).Clone()
	window, extra := uint64(replayed.keep*chunkLen), uint64(0)
	e := numbered(1)
	for e.Session = 1; e.Session <= sessions; e.Session++ {
		for e.OutSeq = 1; e.OutSeq <= each; e.OutSeq++ {
			replayed.Append(e)
		}
		first, next := replayed.Kept(e.Session)
		if next-first < window {
			t.Fatalf("session %d keeps only %d reports", e.Session, next-first)
		}
		extra += next - first - window
	}
	if extra != 4<<20 {
		t.Errorf("memory has %d extra reports, want %d", extra, 4<<20)
	}
}
