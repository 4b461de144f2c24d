package admin

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/apikey"
)

// Each secret goes into each parameter of each operation, beside values that the market knows.
func TestNoSecretGoesOnRecord(t *testing.T) {
	const own, generated = "my own password", "Q3VJ7KXW2MNB5TRD6HZC4PLYAF"
	key := apikey.FromSeed("FIRM", "seed")
	known := url.Values{"participant": {"FIRM"}, "symbol": {"ABC"}, "currency": {"USD"}, "amount": {"1"}, "name": {"NEW"}}
	r := openMarket()
	commands, _ := r.AppendRecord(nil, key.Record(true, 0), 0)
	r.apply(commands...)
	var keys apikey.Table
	keys.Follow(r.Market)
	for _, o := range Operations {
		if o.ReadOnly {
			continue
		}
		for _, p := range append([]Parameter{{Key: "operator"}}, o.Parameters...) {
			for _, secret := range []string{key.Secret, key.Passphrase, own, generated} {
				// An id has the form of a generated password, and a login sets the operator's name.
				if p.Key == TransferIDKey && secret == generated || p.Key == "operator" && secret == own {
					continue
				}
				request := url.Values{"operator": {"ann"}}
				for name, value := range known {
					if o.Takes(name) {
						request[name] = value
					}
				}
				request.Set(p.Key, secret)
				if CheckSecrets(request, &keys, own) != nil {
					continue
				}
				_, _ = o.Serve(r, request)
				if strings.Contains(recordsIn(r.log), secret) {
					t.Errorf("%s, parameter %s: the log has %s", o.Name, p.Key, secret)
				}
			}
		}
	}
}

func recordsIn(log []book.Command) string {
	var text strings.Builder
	var reader book.RecordReader
	for i := range log {
		if c := &log[i]; c.Kind != book.RecordPart {
			fmt.Fprintln(&text, c.ClientID.Text(), c.OrigID.Text())
		} else if record, last := reader.Read(c); last {
			fmt.Fprintln(&text, record)
		}
	}
	return text.String()
}

// A password that a person has chosen has no form by which it could be recognised.
func TestARefusalRepeatsOnlyKnownNames(t *testing.T) {
	const chosen = "Tr0ub4dor"
	r := openMarket()
	for _, route := range []string{"block?participant=", "disconnect?session=", "halt?symbol=", "operator/remove?name=",
		"participant/remove?name=", "session/remove?name=", "instrument/remove?symbol=", "key/add?participant=",
		"cancel-orders?participant=FIRM&symbol="} {
		before := len(r.Actions(nil))
		if err := serve(t, r, route+chosen+"&operator=ann"); err == nil || len(r.Actions(nil)) != before+1 {
			t.Errorf("%s: %v, and %d new actions", route, err, len(r.Actions(nil))-before)
		}
	}
	all := r.Actions(nil)
	if last := all[len(all)-1]; strings.Contains(recordsIn(r.log), chosen) || last.Subject != "FIRM" ||
		!strings.Contains(last.Result, concealed) {
		t.Errorf("on record is\n%s", recordsIn(r.log))
	}
}

func TestOrdinaryValuesAreNoSecrets(t *testing.T) {
	request := url.Values{"name": {"ABCDEFGHIJKLMNOPQRSTUVWXYZ"}, "label": {strings.Repeat("0a", 20)},
		TransferIDKey: {"Q3VJ7KXW2MNB5TRD6HZC4PLYAF"}, PasswordKey: {"my own password"}}
	if err := CheckSecrets(request, new(apikey.Table), "my own password"); err != nil {
		t.Error(err)
	}
}
