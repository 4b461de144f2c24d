package demo

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"exchange/internal/cluster"
	"exchange/internal/demo/market"
	"exchange/internal/reference"
)

const handoutsFolder, handoutEnding = "handouts", ".txt"

// signingHelp is in the handout because a student may have no other documentation.
const signingHelp = `
The REST API has the format of the Coinbase Exchange API. Sign each request with four headers:
CB-ACCESS-KEY, CB-ACCESS-PASSPHRASE, CB-ACCESS-TIMESTAMP (seconds since 1970) and CB-ACCESS-SIGN,
which is base64(HMAC-SHA256(base64-decoded secret, timestamp + method + path with query + body)).
`

// hasHandouts reports whether the demo has firms, and has a market file or serves other hosts.
func (d *Demo) hasHandouts() bool {
	return len(d.market.Firms) > 0 && (d.options.File != nil || d.options.Listen != "")
}

// writeHandouts writes a file for each firm of the market file that is in the market, and removes
// the files of all others.
func (r *round) writeHandouts(now *state) (err error) {
	f, texts := r.cluster.Describe(), map[string][]byte{}
	var certificate []byte
	if f.Certificate != "" {
		if certificate, err = os.ReadFile(f.Certificate); err != nil {
			return err
		}
	}
	for _, firm := range r.market.Firms {
		if r.hasHandouts() && now.hasFirm(firm.Name, r.market.Record.Member(firm.Name)) {
			texts[firm.Name+handoutEnding] = r.handout(&f, firm, now, certificate)
		}
	}
	return r.cluster.WriteFolder(handoutsFolder, texts)
}

// handout has all that one firm needs, and nothing of the other firms or of the operator. It has no
// login that an operator has revoked: the description f lacks those.
func (r *round) handout(f *cluster.File, firm market.Firm, now *state, certificate []byte) []byte {
	key, scheme := r.keyOf(firm.Name), "http://"
	var b strings.Builder
	line := func(name, value string) { fmt.Fprintf(&b, "  %-12s%s\n", name, value) }
	all := func(prefix string, of func(cluster.Replica) string) string {
		var addresses []string
		for _, at := range f.Replicas {
			addresses = append(addresses, prefix+of(at))
		}
		return strings.Join(addresses, "  ")
	}
	secure := ""
	if certificate != nil {
		scheme, secure = "https://", ", over TLS"
	}
	fmt.Fprintf(&b, "%s\nKeep this page to yourself: whoever has it can trade as %[1]s.\n\n", firm.Name)
	line("instruments", strings.Join(reference.Names(now.Entries(reference.Instrument)), ", "))
	var funds []string
	for _, currency := range slices.Sorted(maps.Keys(firm.Funds)) {
		funds = append(funds, market.Text(firm.Funds[currency])+" "+currency)
	}
	line("funds", cmp.Or(strings.Join(funds, ", "), "none"))

	b.WriteString("\nIn a browser, with \"Trade with a key\", or from a program over REST\n")
	// The page on this host trades as a firm of its own, so a firm uses a replica's page.
	line("page", cmp.Or(r.PublicURL(), scheme+f.Replicas[len(f.Replicas)-1].HTTP+"/"))
	web := func(at cluster.Replica) string { return cmp.Or(at.HTTPTLS, at.HTTP) }
	line("REST", all(scheme, web))
	if now.hasKey(key) {
		line("key", key.Key)
		line("secret", key.Secret)
		line("passphrase", key.Passphrase)
	} else {
		b.WriteString("  The operator has removed your API key. Ask the operator for a new one.\n")
	}
	line("products", scheme+web(f.Replicas[0])+"/products lists the ids that REST uses for the instruments")
	line("reference", scheme+web(f.Replicas[0])+"/openapi.json describes all requests")
	b.WriteString(signingHelp)

	const unknown = "(that of the market file's password_hash)"
	for _, s := range f.FIXSessions {
		if slices.Contains(r.logons.FIX[firm.Name], s.Sender+">"+s.Target) {
			settings := now.Entry(market.SessionKey(s.Sender + ">" + s.Target)).Settings
			s.Username = settings["username"]
			fmt.Fprintf(&b, "\n%s%s\n", cmp.Or(settings["version"], "FIX.4.4"), secure)
			line("addresses", all("", func(at cluster.Replica) string { return cmp.Or(at.FIXTLS, at.FIX) }))
			line("logon", fmt.Sprintf("49=%s 56=%s 553=%s 554=%s", s.Sender, s.Target, cmp.Or(s.Username, s.Sender),
				cmp.Or(s.Password, unknown)))
		}
	}
	for _, a := range f.OUCH {
		if slices.Contains(r.logons.OUCH[firm.Name], a.Username) {
			fmt.Fprintf(&b, "\nOUCH 5.0%s\n", secure)
			line("addresses", all("", func(at cluster.Replica) string { return cmp.Or(at.OUCHTLS, at.OUCH) }))
			line("login", "username "+a.Username+", password "+cmp.Or(a.Password, unknown))
		}
	}
	for _, e := range loginsOf(r.wanted) {
		if ownerOf(e) == firm.Name && !now.hasLogin(e) {
			fmt.Fprintf(&b, "\nThe operator has removed or changed your %v. Ask the operator for a login.\n", e.Key)
		}
	}
	fmt.Fprintf(&b, "\nMarket data, ITCH 5.0%s\n", secure)
	line("addresses", all("", func(at cluster.Replica) string { return cmp.Or(at.ITCHTLS, at.ITCH) }))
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
