package fix

import (
	"math"
	"testing"

	"exchange/book"
)

// Each value that a function of view_messages.go stores in a command must be readable from the
// event that a real market produces for that command.
func TestViewsSurviveTheMarket(t *testing.T) {
	m, name := book.InitialMarket(book.Limits{}), book.MakeClientID("FIRM")
	for _, c := range []book.Command{
		{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()},
		{Kind: book.AddParticipant, ClientID: name},
		{Kind: book.AddSession, ClientID: name, OrigID: name, Protocol: book.FIX},
		{Kind: book.Logon, Session: 1, InSeq: 1},
	} {
		m.Apply(&c, nil)
	}
	sent := func(pack func(*book.Command)) *book.Event {
		c := book.Command{Kind: book.SessionMessage, Session: 1, Epoch: 1, Code: book.MsgReject}
		pack(&c)
		return &m.Apply(&c, nil)[0]
	}
	const most = math.MaxUint16
	reject := sent(func(c *book.Command) {
		setRejectedTag(c, most)
		if !setRejectedType(c, []byte("AF")) || setRejectedType(c, []byte("AFX")) {
			t.Error("a MsgType must fit if it has two bytes, and not if it has three")
		}
	})
	for what, survived := range map[string]bool{
		"reject":       rejectedTag(reject) == most && string(rejectedType(reject)) == "AF",
		"rival":        rivalMark(sent(func(c *book.Command) { setRivalMark(c, most) })) == most,
		"subscription": subscribed(sent(func(c *book.Command) { setSubscribed(c, most) })) == most,
		"definition":   definitionOf(sent(definition{most, most - 1}.pack)) == definition{most, most - 1},
		"list":         listRangeOf(sent(listRange{most - 1, most}.pack)) == listRange{most - 1, most},
	} {
		if !survived {
			t.Errorf("the view of a %s has changed on its way", what)
		}
	}
}
