package demo

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/internal/cluster"
	"exchange/internal/demo/market"
)

const handoutsFolder = "handouts"

// signingHelp is in the handout because a student may have no other documentation.
const signingHelp = `
The REST API has the format of the Coinbase Exchange API. Sign each request with four headers:
CB-ACCESS-KEY, CB-ACCESS-PASSPHRASE, CB-ACCESS-TIMESTAMP (seconds since 1970) and CB-ACCESS-SIGN,
which is base64(HMAC-SHA256(base64-decoded secret, timestamp + method + path with query + body)).
`

// writeHandouts writes a file for each firm, if the demo has a market file or serves other hosts.
func (d *Demo) writeHandouts() (err error) {
	c := d.Cluster()
	f, texts := c.Describe(), map[string][]byte{}
	if len(d.market.Firms) == 0 || d.options.File == nil && f.Certificate == "" {
		return nil
	}
	var certificate []byte
	if f.Certificate != "" {
		if certificate, err = os.ReadFile(f.Certificate); err != nil {
			return err
		}
	}
	for i, firm := range d.market.Firms {
		texts[filepath.Join(handoutsFolder, firm.Name+".txt")] = d.handout(&f, i, certificate)
	}
	d.Handouts = filepath.Join(c.Dir(), handoutsFolder)
	return c.WriteFiles(texts)
}

// handout has all that one firm needs, and nothing of the other firms or of the operator.
func (d *Demo) handout(f *cluster.File, index int, certificate []byte) []byte {
	firm, key, scheme := d.market.Firms[index], f.APIKeys[index], "http://"
	var b strings.Builder
	line := func(name, value string) { fmt.Fprintf(&b, "  %-12s%s\n", name, value) }
	all := func(prefix string, of func(cluster.Replica) string) string {
		var addresses []string
		for _, r := range f.Replicas {
			addresses = append(addresses, prefix+of(r))
		}
		return strings.Join(addresses, "  ")
	}
	secure := ""
	if certificate != nil {
		scheme, secure = "https://", ", over TLS"
	}
	fmt.Fprintf(&b, "%s\nKeep this page to yourself: whoever has it can trade as %[1]s.\n\n", firm.Name)
	line("instruments", strings.Join(f.Symbols(), ", "))
	var funds []string
	for _, currency := range slices.Sorted(maps.Keys(firm.Funds)) {
		funds = append(funds, market.Text(firm.Funds[currency])+" "+currency)
	}
	line("funds", cmp.Or(strings.Join(funds, ", "), "none"))

	b.WriteString("\nIn a browser, with \"Trade with a key\", or from a program over REST\n")
	// The page on this host trades as a firm of its own, so a firm uses a replica's page.
	line("page", cmp.Or(d.PublicURL(), scheme+f.Replicas[len(f.Replicas)-1].HTTP+"/"))
	web := func(r cluster.Replica) string { return cmp.Or(r.HTTPTLS, r.HTTP) }
	line("REST", all(scheme, web))
	line("key", key.Key)
	line("secret", key.Secret)
	line("passphrase", key.Passphrase)
	line("products", scheme+web(f.Replicas[0])+"/products lists the ids that REST uses for the instruments")
	line("reference", scheme+web(f.Replicas[0])+"/openapi.json describes all requests")
	b.WriteString(signingHelp)

	const unknown = "(that of the market file's password_hash)"
	for _, s := range f.FIXSessions {
		if slices.Contains(d.logons.FIX[firm.Name], s.Sender+">"+s.Target) {
			fmt.Fprintf(&b, "\n%s%s\n", d.fixVersion(s), secure)
			line("addresses", all("", func(r cluster.Replica) string { return cmp.Or(r.FIXTLS, r.FIX) }))
			line("logon", fmt.Sprintf("49=%s 56=%s 553=%s 554=%s", s.Sender, s.Target, cmp.Or(s.Username, s.Sender),
				cmp.Or(s.Password, unknown)))
		}
	}
	for _, a := range f.OUCH {
		if slices.Contains(d.logons.OUCH[firm.Name], a.Username) {
			fmt.Fprintf(&b, "\nOUCH 5.0%s\n", secure)
			line("addresses", all("", func(r cluster.Replica) string { return cmp.Or(r.OUCHTLS, r.OUCH) }))
			line("login", "username "+a.Username+", password "+cmp.Or(a.Password, unknown))
		}
	}
	fmt.Fprintf(&b, "\nMarket data, ITCH 5.0%s\n", secure)
	line("addresses", all("", func(r cluster.Replica) string { return cmp.Or(r.ITCHTLS, r.ITCH) }))
	if certificate != nil {
		b.WriteString(`
The exchange has made its own certificate, so a browser warns. Accept it for the page; in Firefox
also for each REST address. Programs can take this file as their list of trusted certificates:
curl --cacert FILE, NODE_EXTRA_CA_CERTS=FILE, SSL_CERT_FILE=FILE, or exchange --tls-authority FILE.

`)
		b.Write(certificate)
	}
	return []byte(b.String())
}

// fixVersion returns the FIX version that the session's client must speak.
func (d *Demo) fixVersion(session cluster.Session) string {
	for _, s := range d.fixSessions {
		if s.Sender == session.Sender && s.Target == session.Target && s.Version != "" {
			return s.Version
		}
	}
	return "FIX.4.4"
}
