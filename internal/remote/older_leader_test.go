package remote

import (
	"errors"
	"net/url"
	"testing"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/failure"
	"exchange/internal/replicaapi"
)

func TestAnOlderLeaderDestroysNothingWithoutAYes(t *testing.T) {
	older := &replicaapi.Status{Build: replicaapi.Build{ClusterVersion: book.SafeVersion - 1}}
	newer := &replicaapi.Status{Build: replicaapi.Build{ClusterVersion: book.SafeVersion}}
	yes := url.Values{admin.YesKey: {"true"}}
	for _, route := range []string{"end-day", "trade/correct", "member/remove", "member/move"} {
		o := admin.At("/v1/" + route)
		if _, err := requestFor(older, o, url.Values{}); !errors.As(err, new(failure.Unconfirmed)) {
			t.Errorf("%s goes to an older leader without a yes: %v", route, err)
		}
		if sent, err := requestFor(older, o, yes); err != nil || sent.Has(admin.YesKey) {
			t.Errorf("%s: an older leader gets %v, error %v", route, sent, err)
		}
		if sent, err := requestFor(newer, o, yes); err != nil || !sent.Has(admin.YesKey) {
			t.Errorf("%s: a new leader gets %v, error %v", route, sent, err)
		}
	}
}

func TestAnOlderLeaderGetsNoGraceOfZero(t *testing.T) {
	for _, route := range []string{"session/add", "session/change"} {
		for _, c := range []struct {
			version int
			grace   string
			refused bool
		}{
			{book.SafeVersion - 1, "0s", true},
			{book.SafeVersion - 1, "0", true},
			{book.SafeVersion - 1, "1ms", false},
			{book.SafeVersion - 1, "", false},
			{book.SafeVersion, "0s", false},
		} {
			leader := &replicaapi.Status{Build: replicaapi.Build{ClusterVersion: c.version}}
			_, err := requestFor(leader, admin.At("/v1/"+route), url.Values{"cancel_grace": {c.grace}})
			if (err != nil) != c.refused {
				t.Errorf("%s with the grace %q at a leader of version %d: error %v", route, c.grace, c.version, err)
			}
		}
	}
}
