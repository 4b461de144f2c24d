package admin

import (
	"testing"

	"exchange/internal/logon"
)

const oneDollar = "&currency=USD&amount=1&transfer_id="

func marketWithAnn(t *testing.T) *oneMarket {
	r := openMarket()
	expectPrinted(t, r, [][2]string{
		{"participant/add?name=ANN", "1 change made"},
		{"deposit?participant=ANN&currency=USD&amount=10&transfer_id=ann", "ANN has 10 USD"},
		{"deposit?participant=FIRM&currency=USD&amount=10&transfer_id=firm", "FIRM has 10 USD"},
	})
	return r
}

func TestABookingNamesABlockOrARemoval(t *testing.T) {
	r := marketWithAnn(t)
	for _, state := range [][2]string{
		{"block?operator=o&participant=ANN", "is blocked"}, {"participant/remove?name=ANN", "was removed"},
	} {
		printed(t, r, state[0])
		id, want := oneDollar+state[1][:2], "available warning: ANN "+state[1]
		expectPrinted(t, r, [][2]string{
			{"deposit?participant=ANN" + id + "1", want},
			{"deposit?participant=ANN" + id + "1", want},
			{"withdraw?participant=ANN" + id + "2&dry_run=true", want},
			{"withdraw?participant=ANN" + id + "2", want},
			{"transfer?from=ANN&to=FIRM" + id + "3", want},
			{"transfer?from=FIRM&to=ANN" + id + "4", want},
		})
	}
}

func TestOnlyUnfreezeEndsAFreeze(t *testing.T) {
	const ann, refused = "?operator=o&participant=ANN", "is frozen: ANN; nothing was booked"
	expectPrinted(t, marketWithAnn(t), [][2]string{
		{"freeze?operator=o&participant=ANM", "did you mean ANN"},
		{"freeze" + ann, "ANN is frozen; 0 orders cancelled"},
		{"participant/list", "FROZEN FIRM 0 false - ANN 0 false true"},
		{"withdraw" + ann + oneDollar + "a&yes=true", refused},
		{"transfer?from=ANN&to=FIRM" + oneDollar + "a", refused},
		{"transfer?from=FIRM&to=ANN" + oneDollar + "a", refused},
		{"deposit" + ann + oneDollar + "b", "11 are available warning: ANN is frozen"},
		{"unblock" + ann, "but ANN is frozen"},
		{"participant/remove?name=ANN", "1 change made"},
		{"withdraw" + ann + oneDollar + "a", refused},
		{"unfreeze" + ann, "but ANN was removed"},
		{"withdraw" + ann + oneDollar + "a", "ANN has 10 USD"},
		{"freeze" + ann, "ANN is frozen"},
		{"actions", "o: ANN is frozen; 0 orders cancelled frozen: ANN"},
		{"participant/add?name=ANN&same_customer=true", "1 change made"},
		{"withdraw" + ann + oneDollar + "c", refused},
		{"block" + ann, "ANN is blocked"},
		{"unfreeze" + ann, "but ANN is blocked"},
		{"withdraw" + ann + oneDollar + "c", "ANN has 9 USD"},
	})
	if freeze.Role() != logon.Treasury || unfreeze.Role() != logon.Admin {
		t.Errorf("freeze needs the role %v, and unfreeze %v", freeze.Role(), unfreeze.Role())
	}
}
