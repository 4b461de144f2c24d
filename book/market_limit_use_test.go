package book

import (
	"fmt"
	"testing"
)

// A firm is refused when the table is only half full, so its share needs its own figure.
func TestAShareIsUsedUpWhenItsFirmIsRefused(t *testing.T) {
	for i, request := range []string{"A enter o%d buy 1@5", "A enter o%d buy 1@5 ioc"} {
		s := fieldsStory(t, knownBehaviour)
		for n := 0; s.withFields(fmt.Sprintf(request, n)).Kind != Rejected; n++ {
		}
		if u := s.m.LimitUses()[i]; u.Participant != "FIRM" || u.Used < u.Most || u.Used > u.Most+2 {
			t.Errorf("at the first reject: %+v", u)
		}
	}
}
