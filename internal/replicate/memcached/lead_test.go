package memcached

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"exchange/consensus/replica"
)

// recorder is a machine that keeps its commands.
type recorder struct {
	replica.Machine
	commands [][]byte
}

func (r *recorder) Apply(command []byte) []byte {
	r.commands = append(r.commands, bytes.Clone(command))
	return nil
}

func submitAll(l *lead, commands ...[]byte) *proposal {
	var all []byte
	for _, command := range commands {
		all = appendCommand(all, command)
	}
	return l.submit(all, len(commands))
}

// A Service finds the submitted commands in the payloads, wherever a payload ends. Replicas of all
// versions apply payloads with a Service.
func TestServiceReadsPayloads(t *testing.T) {
	want := [][]byte{set("a", "1"), set("b", strings.Repeat("x", 100)), {}, set("c", ""), set("a", "2")}
	for room := partHeader + 1; room < 250; room++ {
		l, got := newLead(), new(recorder)
		service := replica.NewService(got)
		submitAll(l, want[:2]...)
		submitAll(l, want[2])
		submitAll(l, want[3:]...)
		for !l.idle() {
			payload := l.pack(nil, room)
			if len(payload) == 0 || len(payload) > room {
				t.Fatalf("room for %d bytes: a payload of %d", room, len(payload))
			}
			service.Apply(payload)
		}
		if !slices.EqualFunc(got.commands, want, bytes.Equal) {
			t.Fatalf("room for %d bytes: %q", room, got.commands)
		}
	}
}

// A session continues only when its last command is applied, and that entry is released.
func TestProposalWaitsForItsLastEntry(t *testing.T) {
	f, _, _ := startFeed(t)
	l, command := newLead(), set("a", "1")
	first := submitAll(l, command, command)
	second := submitAll(l, command)
	l.pack(nil, 1000)
	expect := func(released uint64, want ...bool) {
		t.Helper()
		l.release(released)
		for i, p := range []*proposal{first, second} {
			got := false
			select {
			case <-p.released:
				got = true
			default:
			}
			if got != want[i] {
				t.Fatalf("up to entry %d: proposal %d is released: %v", released, i+1, got)
			}
		}
	}
	l.apply(command, 7, f)
	expect(7, false, false)
	l.apply(command, 8, f)
	l.apply(command, 9, f)
	expect(7, false, false)
	expect(8, true, false)
	expect(9, true, true)
	if first.number != 2 || second.number != 3 || len(l.queue) != 0 {
		t.Errorf("numbers %d and %d, %d proposals are left", first.number, second.number, len(l.queue))
	}
}
