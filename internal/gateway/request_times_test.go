package gateway

import (
	"testing"
	"time"

	"exchange/ouch"
	"exchange/ouch/soupbin"
)

func TestALoginBringsNoNewBurst(t *testing.T) {
	const rate, logins = 5, 10
	v := openVenue(t, nil, func(c *Config) { c.OUCHAccounts[0].MaxRate = rate })
	client := &reader{t: t, soup: soupbin.MakeClient(soupbin.Session{}, 1)}
	began, accepted := time.Now(), 0
	for last := uint32(rate); last <= rate*logins; last += rate {
		client.login(v.dial())
		client.conn.Write(orderPackets(last-rate+1, last))
		client.read(func(_ uint64, r *ouch.Report) bool {
			if r.Type == ouch.Accepted {
				accepted++
			}
			return r.UserRefNum == last
		})
	}
	// A slow machine only raises the count that is allowed.
	if most := 2*rate + int(2*rate*time.Since(began).Seconds()); accepted < rate || accepted > most {
		t.Errorf("%d orders are accepted, want %d to %d", accepted, rate, most)
	}
}
