package helm

import (
	"fmt"
	"strings"
)

// namesTheStepsOfAnUpgrade makes the pods of a release look like those of the chart of 1.5.0.
func namesTheStepsOfAnUpgrade(k *controlPlane) {
	k.run("helm", "install", "old", "exchange", "--set", "updates=manual,tls.allowPlain=true")
	for n := range 3 {
		pod := fmt.Sprint("old-voter-", n)
		k.until("there is a pod "+pod, func() error {
			return k.call("PATCH", core+"pods/"+pod, `{"metadata": {"labels": {"exchange/chart": null}}}`, nil)
		})
		k.must(k.call("POST", core+"pods/"+pod+"/binding",
			`{"metadata": {"name": "`+pod+`"}, "target": {"kind": "Node", "name": "only"}}`, nil))
	}
	values := "updates=manual"
	upgrade := func(more string) error {
		_, err := k.try("helm", "upgrade", "old", "exchange", "--set", values+more)
		return err
	}
	for _, step := range []string{"tls.allowPlain=true", "voters.separateNodes=preferred"} {
		if err := upgrade(""); !strings.Contains(fmt.Sprint(err), "upgrade with "+step) {
			k.t.Errorf("without %s: %v", step, err)
		}
		values += "," + step
	}
	if err := upgrade(",config.participants={FIRM1}"); !strings.Contains(fmt.Sprint(err), "the earlier data first") {
		k.t.Errorf("with other reference data: %v", err)
	}
	k.must(upgrade(""))
}
