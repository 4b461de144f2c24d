package fix

import "testing"

func TestAStatusRequestFindsNoEarlierOrderOfAnotherAccount(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).send("D", buying("a"), "1=FUND")
	d.newDay(0)
	for _, asker := range []*visit{v, d.logon(ownersCopy, 1)} {
		asker.read()
		asker.send("H", "11=a|55=ABC|54=1|1=FUND").gets("150=I|37=1|39=C|1=FUND")
		asker.send("H", "11=a|55=ABC|54=1|1=OTHER").gets("150=I|37=NONE|39=8|1=OTHER")
	}
}
