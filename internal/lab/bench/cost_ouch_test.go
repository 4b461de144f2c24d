package bench

import (
	"bytes"
	"testing"

	"exchange/book"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

const costPassword = "secret"

// ouchWorkload is fixWorkload with the same orders and cancels over OUCH.
func ouchWorkload(client costClient) func(*testing.T) cost {
	return func(t *testing.T) cost {
		_, warmUp, requests := costFlow(t)
		v, s := openVirtualVenue(t, client), new(virtualSession)
		s.connection = v.replica.Connect(book.OUCH, &s.socket)
		v.sessions[0] = s
		c := &ouchClient{soupClient: &soupClient{soup: soupbin.MakeClient(soupbin.Session{}, 0)}}
		v.receive(s, c.soup.Login(nil, ouchAccount(1), costPassword, 0))
		numbers := map[book.ClientID]uint32{}
		reads, _ := client.encodeOUCH(warmUp, numbers)
		v.receive(s, reads...)
		if _, _, err := c.reports(ouch.Accepted, 0)(s.socket.written); err != nil {
			t.Fatal(err)
		}
		reads, count := client.encodeOUCH(requests, numbers)
		for _, each := range v.sessions {
			each.socket.written = make([]byte, 0, 1000*count)
		}
		allocations := allocationsOf(func() { v.receive(s, reads...) })

		answers, _, err := c.reports(ouch.Accepted, ouch.Canceled)(s.socket.written)
		if err != nil || answers < count*3/4 || v.replica.Market().Trades() == 0 {
			t.Errorf("%d answers to %d requests, %d trades: %v", answers, count, v.replica.Market().Trades(), err)
		}
		for _, dropCopy := range v.sessions[1:] {
			if copies := bytes.Count(dropCopy.socket.written, []byte(soh+"35=8"+soh)); copies < answers {
				t.Errorf("the drop copy has %d reports, and the client %d answers", copies, answers)
			}
		}
		return cost{requests: count, allocations: allocations}
	}
}

// encodeOUCH is costClient.encode for OUCH. numbers has the UserRefNums of the orders so far.
func (client costClient) encodeOUCH(requests []book.Command, numbers map[book.ClientID]uint32) (reads [][]byte, count int) {
	for _, c := range requests {
		var q ouch.Request
		switch {
		case c.Kind == book.Enter && c.Type == book.Limit:
			q = ouchOrder("S0", uint64(c.Price))
			q.UserRefNum, q.Quantity = uint32(len(numbers)+1), uint32(c.Qty)
			numbers[c.ClientID] = q.UserRefNum
			if c.Side == book.Sell {
				q.Side = ouch.SideSell
			}
			if c.TIF == book.ImmediateOrCancel {
				q.TimeInForce = ouch.TIFImmediate
			}
		case c.Kind == book.Cancel:
			q = ouch.Request{Type: ouch.CancelOrder, UserRefNum: numbers[c.OrigID]}
		default:
			continue
		}
		if count%client.together() == 0 {
			reads = append(reads, nil)
		}
		count++
		reads[len(reads)-1] = appendUnsequenced(reads[len(reads)-1], &q)
	}
	return reads, count
}
