package fix

import (
	"strings"
	"testing"

	"exchange/book"
)

// longestID is the longest id that the exchange accepts.
var longestID = strings.Repeat("i", book.ClientIDLen)

// hubRoutes and hubAnswer are the routing fields of a request, and those of its reject.
const (
	hubRoutes = "50=ANN|57=DESK|115=FUND"
	hubAnswer = "50=DESK|57=ANN|128=FUND"
)

// limitedTo logs on a session whose Logon uses up its burst.
func limitedTo(d *days, perSecond int) *visit {
	v := d.connect(owner, 1)
	v.session.MessagesPerSecond, v.session.MessageBurst = perSecond, 1
	v.logon().send("0").read()
	return v
}

func TestARejectForTheRateNamesItsRequest(t *testing.T) {
	for _, id := range []string{"short", longestID} {
		for _, request := range []struct{ msgType, fields string }{
			{"D", buying("ID")},
			{"D", "11=ID|55=ABC"}, // It lacks required fields.
			{"G", buying("ID") + "|41=old"},
			{"H", "11=ID|37=5|55=ABC|54=1"},
			{"H", "37=ID|55=ABC|54=1"},
			{"AF", "584=ID|585=7"},
			{"AD", "568=ID|569=0"},
			{"V", "262=ID|263=0|264=0|267=1|269=0|146=1|55=ABC"},
			{"e", "324=ID|55=ABC|263=0"},
			{"g", "335=ID|263=0"},
			{"x", "320=ID|559=4"},
			{"E", "66=ID|394=3|68=1|73=1|11=first|67=1|55=ABC|54=1"},
			{"S", "131=request|117=ID|55=ABC"},
		} {
			v := limitedTo(newDays(t), 5)
			v.send(request.msgType, hubRoutes, strings.Replace(request.fields, "=ID", "="+id, 1))
			v.gets("35=j|379=" + id + "|58=Message rate exceeded: at most 5 a second|" + hubAnswer)
		}
	}
}

func TestEveryRejectOfAnOrderNamesIt(t *testing.T) {
	d := newDays(t)
	v := d.connect(ownersCopy, 1)
	v.session.DropCopy = true
	v.logon().read()
	v.send("D", hubRoutes, buying(longestID))
	v.gets("35=j|379=" + longestID + "|58=a drop-copy session may not enter orders|" + hubAnswer)

	v = d.logon(owner, 1)
	sent := v.clock()
	v.read()
	v.send("AB", hubRoutes, buying(longestID))
	v.gets("35=j|380=3|379=" + longestID + "|" + hubAnswer)
	v.send("AF", hubRoutes, "584="+longestID+"|585=3")
	v.gets("35=j|379=" + longestID + "|58=unsupported order characteristic: field 585|" + hubAnswer)

	v.drop()
	d.newDay(book.ResetNumbers)
	v = d.logon(owner, 1)
	v.read()
	v.send("D", hubRoutes, "43=Y|122="+sent, buying(longestID))
	first := v.gets(notExecuted + "|379=" + longestID + "|" + hubAnswer)[0]
	v.send("2", "7=2|16=0")
	if again := v.gets("35=j|43=Y")[0]; !strings.Contains(again, "|379="+longestID+"|") ||
		!strings.Contains(again, "|58=first sent before") {
		t.Errorf("%s was resent as %s", first, again)
	}
}

func TestARefusedStatusRequestKeepsItsIDAndItsText(t *testing.T) {
	for _, text := range []string{"not supported until all replicas are upgraded",
		"Mass status exceeded: 50,000 orders at once, then 10,000 a second"} {
		c := book.Command{Kind: book.Status, Code: book.StatusOfAll}
		copy(c.ClientID[:], longestID)
		RefuseMassStatus(&c, text)
		if got := encodeRefusal(&c); !strings.Contains(got, "|58="+text+"|372=AF|379="+longestID+"|") {
			t.Error(got)
		}
	}
}

// The command has the text that release 1.4.0 stores for an order above the rate.
func TestAStoredRejectKeepsItsBytes(t *testing.T) {
	c := book.Command{Code: codeBusinessReject}
	setRejectedType(&c, []byte("D"))
	setText(&c, []byte("128=FUND\x0158=Message rate exceeded: at most 5 a second\x0157=ANN\x01"))
	const want = "|57=ANN|128=FUND|45=3|58=Message rate exceeded: at most 5 a second|372=D|380=0|10="
	if got := encodeRefusal(&c); !strings.Contains(got, want) {
		t.Error(got)
	}
}

func encodeRefusal(c *book.Command) string {
	ev := sessionEvent(book.Event{InSeq: 3, OutSeq: 3}, c)
	return strings.ReplaceAll(string(EncodeEvent(nil, &ev, &EncodeContext{Version: FIX44})), "\x01", "|")
}
