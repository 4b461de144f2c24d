package simple

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
)

// A story is a paragraph of a file in testdata. Its first line is a title, and each other line is
// "call => answer". The IDs count the story's orders from 1. The calls are:
//
//	buy QTY PRICE [stop PRICE] [aon|ioc|fok], and the same with sell
//	replace ID QTY PRICE
//	cancel ID
//	last
//
// An answer lists the order's fills as QTY@PRICE#RESTING, and its open quantity if that is not 0.
// Each Activation follows after a semicolon, with its ID first.

// teller plays one story. If mirrored is true, it swaps the sides and turns the prices around.
type teller struct {
	t        *testing.T
	b        *Book
	mirrored bool
}

func (s *teller) number(word string) int64 {
	n, err := strconv.ParseInt(word, 10, 64)
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s *teller) mirror(p Price) Price {
	if s.mirrored {
		return 100*100*cent - p
	}
	return p
}

func (s *teller) price(word string) Price {
	if word == AnyPrice {
		return 0
	}
	return s.mirror(Price(s.number(word)) * 100 * cent)
}

func (s *teller) order(words []string) Order {
	o := Order{Open: s.number(words[1]), Price: s.price(words[2])}
	if (words[0] == "sell") != s.mirrored {
		o.Side = book.Sell
	}
	rest := words[3:]
	if len(rest) > 1 && rest[0] == "stop" {
		o.Stop, rest = s.price(rest[1]), rest[2:]
	}
	names := map[string]Conditions{"": 0, "aon": AllOrNone, "ioc": ImmediateOrCancel, "fok": FillOrKill}
	with, known := names[strings.Join(rest, " ")]
	if !known {
		s.t.Fatalf("unknown words %q", rest)
	}
	o.Conditions = with
	return o
}

func (s *teller) describe(a Activation) string {
	var words []string
	if a.Triggered {
		words = append(words, "triggered")
	}
	for _, f := range a.Fills {
		words = append(words, fmt.Sprintf("%d@%v#%d", f.Qty, s.mirror(f.Price), f.Resting))
	}
	if a.Cancelled != 0 {
		words = append(words, fmt.Sprint("cancelled ", a.Cancelled))
	}
	if a.Open != 0 {
		words = append(words, fmt.Sprint("open ", a.Open))
	}
	if len(words) == 0 {
		return "none"
	}
	return strings.Join(words, " ")
}

func (s *teller) call(words []string) string {
	var r Result
	var err error
	switch words[0] {
	case "buy", "sell":
		r, err = enterOrder(s.b, s.order(words))
	case "replace":
		r, err = s.b.Replace(ID(s.number(words[1])), s.number(words[2]), textOf(s.price(words[3])))
	case "cancel":
		err = s.b.Cancel(ID(s.number(words[1])))
	case "last":
		last, _ := s.b.Last()
		return s.mirror(last).String()
	default:
		s.t.Fatalf("unknown call %q", words[0])
	}
	if err != nil {
		return err.Error()
	}
	answer := s.describe(Activation{Fills: r.Fills, Open: r.Open})
	for _, a := range r.Activated {
		answer += fmt.Sprintf("; #%d %s", a.ID, s.describe(a))
	}
	return answer
}

// Each story is also played on the other side, with a move to a new market after each call.
func TestStories(t *testing.T) {
	for _, file := range []string{"stops.txt", "all_or_none.txt"} {
		text, err := os.ReadFile(filepath.Join("testdata", file))
		if err != nil {
			t.Fatal(err)
		}
		for story := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
			lines := strings.Split(story, "\n")
			for _, mirrored := range []bool{false, true} {
				s := teller{t, newBook(t, 100), mirrored}
				for _, line := range lines[1:] {
					call, want, _ := strings.Cut(line, " => ")
					if got := s.call(strings.Fields(call)); got != want {
						t.Errorf("%s (mirrored: %v)\n%s\ngot: %s", lines[0], mirrored, line, got)
					}
					if mirrored {
						s.b.session.resize(leastRoom)
					}
				}
			}
		}
	}
}
