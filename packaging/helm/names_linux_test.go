package helm

import (
	"crypto/x509"
	"encoding/pem"
	"strings"
)

// namesEachCluster installs a second release beside the release market, and removes it again.
func namesEachCluster(k *controlPlane) {
	expect := func(release, cluster string) {
		k.t.Helper()
		read := func(secret, key string) string {
			return k.run("kubectl", "get", "secret", secret, "-o", `go-template={{index .data "`+key+`" | base64decode}}`)
		}
		settings := read(k.run("kubectl", "get", "statefulset", release+"-voter", "-o",
			`jsonpath={.spec.template.spec.volumes[?(@.name=="config")].secret.secretName}`), "settings.toml")
		name := "exchange"
		if _, rest, found := strings.Cut(settings, `cluster = "`); found {
			name, _, _ = strings.Cut(rest, `"`)
		}
		if name != cluster {
			k.t.Errorf("the release %s has the cluster %s, want %s", release, name, cluster)
		}
		block, _ := pem.Decode([]byte(read(release+"-members-tls", "tls.crt")))
		certificate, err := x509.ParseCertificate(block.Bytes)
		k.must(err)
		k.must(certificate.VerifyHostname("replica-1." + cluster))
	}
	for range 2 {
		for _, verb := range []string{"install", "upgrade"} {
			k.run("helm", verb, "west", "exchange", "--no-hooks", "--set", "updates=manual")
			expect("west", "west")
		}
		k.run("helm", "upgrade", "market", "exchange", "--reuse-values", "--no-hooks")
		expect("market", "exchange")
		k.run("helm", "uninstall", "west")
	}
}
