package helm

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
)

func hasNoReferenceDataOfItsOwn(k *controlPlane) {
	for _, values := range []string{"config.log_level=warn", "config.instruments=null,config.participants=null"} {
		objects := k.run("helm", "template", "exchange", "--set", values)
		settings, err := base64.StdEncoding.DecodeString(regexp.MustCompile(`settings\.toml: (\S+)`).FindStringSubmatch(objects)[1])
		k.must(err)
		if regexp.MustCompile("instruments|participants").Match(settings) {
			k.t.Errorf("with %s, the settings are: %s", values, settings)
		}
	}
}

// accounts returns the values for these OUCH accounts, and no others.
func accounts(names ...string) string {
	var values []string
	for i, name := range names {
		values = append(values, fmt.Sprintf("%[1]s.username=%[2]s,%[1]s.password=secret1,%[1]s.participant=FIRM2",
			fmt.Sprintf("config.ouch_accounts[%d]", i), name))
	}
	return strings.Join(values, ",")
}

func (r *release) appliesAfterTimeout() {
	r.t.Log("an upgrade that is repeated after a timeout ends a deleted login")
	// The node replaces no pod while Helm runs, so the wait cannot succeed.
	_, err := r.helm("upgrade", "market", "exchange", "--reuse-values", "--set", accounts("KEPT"), "--wait", "--timeout=5s")
	if err == nil {
		r.t.Fatal("Helm has not waited for the pods")
	}
	r.expectListed("account", "FILED", true)
	r.awaitUpdate()
	r.upgrade(accounts("KEPT"))
	r.expectListed("account", "FILED", false)
	r.expectListed("account", "KEPT", true)
}

// changesReferenceData runs while a voter is down, so no pod gets the new files.
func (r *release) changesReferenceData() {
	r.t.Log("an upgrade applies the reference data, and leaves what commands have added")
	r.admin("participant", "add", "LATE")
	r.admin("account", "add", "BYHAND", "--participant", "LATE", "--generate-password")
	r.change(accounts("KEPT", "OTHER") + ",config.participants={FIRM1,FIRM2,NEW}")
	r.expectListed("account", "OTHER", true)
	r.expectListed("account", "BYHAND", true)
	r.expectListed("participant", "NEW", true)
	r.expectListed("participant", "LATE", true)

	r.t.Log("other reference data fails if it would undo a command, until the values have that change too")
	r.admin("account", "remove", "OTHER")
	r.change("config.log_level=info")
	for range 2 {
		r.jobRefuses("brings back revoked access (account OTHER)", "--reuse-values", "--set", accounts("KEPT", "OTHER", "THIRD"))
	}
	r.expectListed("account", "OTHER", false)
	r.expectListed("account", "THIRD", false)
	r.change(accounts("KEPT", "THIRD"))
	r.expectListed("account", "THIRD", true)

	r.t.Log("a section of logins cannot be dropped in silence")
	values := r.run("helm", "get", "values", "market", "-o", "json")
	without := regexp.MustCompile(`"ouch_accounts":\[.*?\],`).ReplaceAllString(values, "")
	r.jobRefuses("whose logins would end (account KEPT, account THIRD)", "-f", r.write("without.json", without))
	r.change(accounts("KEPT", "THIRD"))
}

func (r *release) admin(args ...string) string {
	r.t.Helper()
	out, err := r.pods["market-voter-1"].exchange(append([]string{"admin"}, args...)...)
	r.must(err)
	return out
}

func (r *release) jobRefuses(why string, flags ...string) {
	r.t.Helper()
	r.jobOutput = ""
	_, err := r.helm(append([]string{"upgrade", "market", "exchange"}, flags...)...)
	if err == nil || !strings.Contains(r.jobOutput, why) {
		r.t.Errorf("the upgrade's error is %v, and the Job says: %s; want %q", err, r.jobOutput, why)
	}
}

func (r *release) expectListed(kind, name string, listed bool) {
	r.t.Helper()
	if list := r.admin(kind, "list"); strings.Contains(list, name) != listed {
		r.t.Errorf("the %s %s should be listed: %t; the list is %s", kind, name, listed, list)
	}
}

// refusesOtherDataFromEarlierChart makes a pod of a release look like those of the chart of 2.0.0.
func refusesOtherDataFromEarlierChart(k *controlPlane) {
	const samples = "config.participants={FIRM1,FIRM2},"
	k.run("helm", "install", "old", "exchange", "--set", "updates=manual,"+samples+accounts("KEPT", "LEFT"))
	k.until("there is a pod", func() error {
		return k.call("PATCH", core+"pods/old-voter-0", `{"metadata": {"labels": {"exchange/chart": "2"}}}`, nil)
	})
	upgrade := func(values string) error {
		_, err := k.try("helm", "upgrade", "old", "exchange", "--no-hooks", "--set", "updates=manual,"+values)
		return err
	}
	for _, values := range []string{samples + accounts("KEPT"), samples} {
		if err := upgrade(values); !strings.Contains(fmt.Sprint(err), "config.ouch_accounts has changed") {
			k.t.Errorf("with %s: %v", values, err)
		}
	}
	k.must(upgrade(accounts("KEPT", "LEFT")))
}
