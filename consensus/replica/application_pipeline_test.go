package replica

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"exchange/rdmaio"
)

func TestAPipelineKeepsTheOrderOfItsCommands(t *testing.T) {
	w := newWorld(t)
	id, s := w.leader()
	p, want := s.Pipeline(), new(history)
	var command []byte
	submitted, answered := 0, 0
	// The ring grows while it is wrapped around, and some commands need several entries.
	for _, step := range []struct{ submit, answer int }{{3, 2}, {5, 1}, {40, 44}, {70, 71}} {
		for range step.submit {
			submitted++
			command = fmt.Append(command[:0], submitted, strings.Repeat("x", submitted%9*submitted%11*500))
			want.Apply(command)
			if err := p.Submit(command); err != nil {
				t.Fatal(err)
			}
		}
		w.run(5000)
		if len(p.done) != submitted-answered {
			t.Fatalf("%d answers are ready, want %d", len(p.done), submitted-answered)
		}
		for range step.answer {
			answered++
			if got, err := p.Answer([]byte("#")); err != nil || string(got) != fmt.Sprint("#", answered) {
				t.Fatalf("answer %d is %q, %v", answered, got, err)
			}
		}
	}
	w.equal(submitted)
	if got := w.machines[id].text; got != want.text {
		t.Errorf("the state is %q, want %q", got, want.text)
	}
}

func TestAPipelineEndsWithItsLeadership(t *testing.T) {
	w := newWorld(t)
	id, s := w.leader()
	p := s.Pipeline()
	submit := func(command string, want error) {
		t.Helper()
		if err := p.Submit([]byte(command)); !errors.Is(err, want) {
			t.Fatalf("%s: %v, want %v", command, err, want)
		}
	}
	submit("committed", nil)
	w.run(100)
	w.net.Partition(rdmaio.NodeID(id), rdmaio.NodeID(id%3+1))
	w.net.Partition(rdmaio.NodeID(id), rdmaio.NodeID((id+1)%3+1))
	submit("proposed", nil)
	w.run(1)
	submit("queued", nil)
	s.Follow("the test says so")
	s.Lead()
	submit("under the next leadership", ErrNotLeader)
	for _, want := range []struct {
		answer string
		err    error
	}{{"1", nil}, {"", ErrUnknown}, {"", ErrNotLeader}} {
		if got, err := p.Answer(nil); string(got) != want.answer || !errors.Is(err, want.err) {
			t.Errorf("got %q, %v; want %q, %v", got, err, want.answer, want.err)
		}
	}
	p = s.Pipeline()
	submit("through a new pipeline", nil)
}

func TestAPipelineEndsWithItsFirstRefusal(t *testing.T) {
	_, s := newWorld(t).leader()
	s.Follow("the test says so")
	p := s.Pipeline()
	first := p.Submit([]byte("at a follower"))
	s.Lead()
	if second := p.Submit([]byte("at the new leader")); first != ErrNotLeader || second != ErrNotLeader {
		t.Errorf("got %v and %v, want %v twice", first, second, ErrNotLeader)
	}
}
