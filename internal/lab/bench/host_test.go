package bench

import (
	"strings"
	"testing"

	"exchange/internal/machine"
)

func TestAReportSaysWhenTheHostDisturbedIt(t *testing.T) {
	for host, want := range map[*machine.HostUse]string{
		nil: "", {Others: 2}: "",
		{Others: 40, Stolen: 6, Disturbed: true}: "took 40 % of a processor, and the hypervisor 6 %",
	} {
		r := Report{Host: host}
		var page strings.Builder
		r.Print(&page)
		text := strings.ReplaceAll(page.String(), "\n", " ")
		if !strings.Contains(text, want) || strings.Contains(text, "disturbed") != (want != "") {
			t.Errorf("%+v:\n%s", host, &page)
		}
	}
}
