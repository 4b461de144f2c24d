package fix

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
)

// QuickFIX counts each Logout that refuses an early Logon. In the new day, it refuses Logons below
// the sequence number that it then expects, and asks only for the messages from that number on.
func TestAClientThatResetsEarlyGetsEachFill(t *testing.T) {
	for refusals := 1; refusals <= 12; refusals++ {
		for _, fills := range []int{0, 1, 5} {
			for _, logsOut := range []bool{true, false} {
				t.Run(fmt.Sprint(refusals, fills, logsOut), func(t *testing.T) {
					d := newDays(t)
					v := d.logon(owner, 1).bid("a").bid("b").bid("c")
					for range 2 {
						v.send("4", "123=Y|36=100")
						v.seq = 100
						v.leave()
						v = d.resetEarly(refusals, fills, logsOut)
					}
					v.leave()
					d.logon(owner, 1, "141=Y").gets("35=A")
				})
			}
		}
	}
}

// resetEarly plays such a night, with one more fill after each Logon that the client refuses.
// Unless logsOut is set, the client's Logout is lost with the replica.
func (d *days) resetEarly(refusals, fills int, logsOut bool) *visit {
	for range fills {
		d.sell(1)
	}
	seq, expected := 1, 1+refusals
	for range refusals {
		d.logon(owner, seq).gets("35=5")
		seq += 2
	}
	d.newDay(book.ResetNumbers)
	v := d.logon(owner, seq)
	for numberIn(v.read()[0], "34") < expected {
		if logsOut {
			v.send("5", "58=MsgSeqNum too low").drop()
		}
		d.sell(1)
		fills++
		v = d.logon(owner, v.seq)
	}
	booked := map[int]bool{}
	for _, m := range v.send("2", fmt.Sprintf("7=%d|16=0", expected)).read() {
		if !strings.Contains(m, "|150=F|") {
			continue
		}
		trade := numberIn(m, "527")
		if booked[trade] && !strings.Contains(m, "|97=Y|") {
			d.t.Errorf("a repeat lacks PossResend: %s", m)
		}
		booked[trade] = true
	}
	if len(booked) != fills {
		d.t.Fatalf("got %d fills, want %d", len(booked), fills)
	}
	next := v.seq
	v.seq = 1
	v.send("4", fmt.Sprint("43=Y|122=<now>|123=Y|36=", next))
	v.seq = next
	return v
}

func numberIn(message, tag string) int {
	_, rest, _ := strings.Cut(message, "|"+tag+"=")
	value, _, _ := strings.Cut(rest, "|")
	number, _ := strconv.Atoi(value)
	return number
}
