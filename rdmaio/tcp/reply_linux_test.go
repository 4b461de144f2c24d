package tcp

import "testing"

// A reply wakes the writer, only rises, and ends with its connection.
func TestAReplyWakesTheWriter(t *testing.T) {
	w, o := sidesInSets(t)
	writer, owner := w.pairs[2].(*queuePair), o.pairs[1].(*queuePair)
	reply := func(word uint64) { until(t, "the reply is sent", func() bool { return owner.Reply(word) }) }
	reply(7)
	reply(5)
	w.post(t, 2, 0, []byte{1}) // its response follows the replies
	writer.send()
	w.sleepUntil(func() bool { return writer.done == 1 })
	if writer.Replied() != 7 {
		t.Fatalf("the writer has the word %d, want 7", writer.Replied())
	}
	reply(8)
	w.sleepUntil(func() bool { return writer.Replied() == 8 })

	if err := writer.Reset(); err != nil || writer.Replied() != 0 {
		t.Fatalf("after a reset: word %d, error %v", writer.Replied(), err)
	}
	until(t, "the pair is ready again", func() bool { return w.ready(2) })
	reply(3)
	w.sleepUntil(func() bool { return writer.Replied() == 3 })
}
