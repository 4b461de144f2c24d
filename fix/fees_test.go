package fix

import (
	"regexp"
	"testing"
)

// Session D sells to session A and pays a maker fee, and then the trade is cancelled. Both reports
// to session D must have the fee, and so must both trade capture reports to session F. Session A
// pays no fee.
func TestReportsHaveTheFee(t *testing.T) {
	for version, fee := range map[*Version]string{FIX42: ` 12=0.025 13=3 `, FIX44: ` 136=1 137=0.025 138=USD 139=4 `} {
		tr := clearing(t)
		seller := tr.client("D")
		seller.floor.session.Version = version
		tr.reconnect(seller)
		tr.record(`fees {"Name":"ABC","Maker":2500,"FeesTo":"CLEAR","MarketCurrency":"USD"}`)
		tr.send(tr.client("F"), "AD", "568=r|569=0|263=1")
		tr.send(seller, "D", "11=s|21=1|38=1|40=2|44=10|54=2|55=ABC|60=<now>")
		tr.send(tr.client("A"), "D", "11=b|38=1|40=2|44=10|54=1|55=ABC|60=<now>")
		tr.record(`cancel {"Match":1}`)
		for pattern, want := range map[string]int{`D: 35=8 .*` + fee: 2, `F: 35=AE .* 137=0.025 138=USD `: 2,
			`A: .* 137=`: 0} {
			if got := regexp.MustCompile(pattern).FindAllString(tr.out.String(), -1); len(got) != want {
				t.Errorf("%d lines like %s, want %d:\n%s", len(got), pattern, want, tr.out.String())
			}
		}
	}
}
