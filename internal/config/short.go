package config

import (
	"bytes"
	"text/template"
)

// shortFile has the settings that a first cluster needs. All others keep their defaults.
var shortFile = template.Must(template.New("").Parse(
	`# Use this file on every host, and change only id. More settings: exchange config print-defaults
id = {{.ID}}
dir = {{printf "%q" .Dir}} # holds the journal
provider = "tcp"
members = [
{{- range .Members}}
  {id={{.ID}}, {{if not .Votes}}voter=false, {{end}}fix="{{.FIX}}", itch="{{.ITCH}}", http="{{.HTTP}}", replication="{{.Replication}}"},
{{- end}}
]
instruments = [ # the collar refuses a buy far above the last price, and a sell far below it
  {symbol="ABC", tick="0.01", lot=1, collar="10%", max_qty=1_000_000, max_value=10_000_000},
  {symbol="DEF", tick="0.01", lot=1, collar="10%", max_qty=1_000_000, max_value=10_000_000},
]
participants = ["FIRM1", "FIRM2"]
fix_sessions = [ # to log on: exchange admin session change CLIENT1 --generate-password
  {sender="CLIENT1", target="EXCHANGE", participant="FIRM1", may_reset=true},
  {sender="CLIENT2", target="EXCHANGE", participant="FIRM2", may_reset=true},
]
# No TLS. Use this only on a private network. For TLS: exchange config init
replication.allow_plain = true
gateway.allow_plain = true
feed.allow_plain = true
web.allow_plain = true
`))

// EncodeShort writes a short file to start from. It takes only the id, the directory and the
// members from the configuration.
func (c *Config) EncodeShort() ([]byte, error) {
	var b bytes.Buffer
	err := shortFile.Execute(&b, c)
	return b.Bytes(), err
}
