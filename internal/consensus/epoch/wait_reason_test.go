package epoch

import (
	"strings"
	"testing"

	"exchange/consensus"
)

func TestAFounderWithoutAMajorityNamesItsVoters(t *testing.T) {
	m := New(Config{ID: 3, Members: three, Policy: Disk, Ran: true, Found: true}, Record{}, consensus.Position{})
	if why := m.Why(); !strings.Contains(why, "a majority of the voters 1, 2, 3") {
		t.Errorf("the reason is: %s", why)
	}
}
