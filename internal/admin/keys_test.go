package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"exchange/internal/apikey"
)

func TestKeyIsAddedOnceAndItsSecretIsShownOnce(t *testing.T) {
	r, add := openMarket(), At("/v1/key/add")
	request := url.Values{"participant": {"FIRM"}, "rights": {"read"}, "label": {"a bot"}}
	generated, _ := add.Hash(request)
	r.recordsLeft = 1
	if _, err := add.Serve(r, request); !errors.Is(err, ErrUndecided) {
		t.Fatalf("the leader has died: %v", err)
	}
	answer, err := add.Serve(r, request)
	if err != nil || answer.(*NewKey).Secret != "" {
		t.Fatalf("asked again: %+v, %v", answer, err)
	}
	made := answer.(*NewKey)
	made.Reveal(generated)
	var table apikey.Table
	table.Follow(r.Market)
	if _, ok := table.Find(made.Key.Key).Secret(made.Passphrase); !ok {
		t.Error("the passphrase is not the key's")
	}
	list, _ := serveKeyList(r, nil)
	listed, _ := json.Marshal(list)
	if want := `{"keys":[{"participant":"FIRM","key":"` + made.Key.Key + `","rights":"read","max_rate":1000,"label":"a bot"}]}`; string(listed) != want {
		t.Errorf("the list is %s", listed)
	}
	for _, secret := range []string{made.Secret, made.Passphrase} {
		if err := serve(t, r, "key/remove?key="+url.QueryEscape(secret)); err == nil ||
			strings.Contains(fmt.Sprint(err, request, r.Actions(nil), r.APIKeys()), secret) {
			t.Errorf("%s is kept or repeated: %v", secret, err)
		}
	}
	for range 2 { // the first answer may be lost
		if err := serve(t, r, "key/remove?key="+made.Key.Key); err != nil || len(r.APIKeys()) != 0 {
			t.Errorf("%v; the keys are %v", err, r.APIKeys())
		}
	}
	if answer, err := add.Serve(r, url.Values{"participant": {"FIRM"}}); err != nil || answer.(*NewKey).Secret == "" {
		t.Errorf("without the command line: %+v, %v", answer, err)
	}
}

func TestAKeyWithExactPages(t *testing.T) {
	const add = "key/add?participant=FIRM&exact_pages=true"
	r := openMarket()
	if err := serve(t, r, add); err != nil {
		t.Fatal(err)
	}
	list, _ := serveKeyList(r, nil)
	var printed strings.Builder
	list.(*Keys).Print(&printed)
	if !strings.Contains(printed.String(), "1000/s    exact  -") || !strings.Contains(fmt.Sprint(r.Actions(nil)), "exact pages") {
		t.Errorf("the list is\n%sand the audit log %v", &printed, r.Actions(nil))
	}
}

func TestWrongKeysAreRefused(t *testing.T) {
	r, id := openMarket(), strings.Repeat("0", 32)
	for request, says := range map[string]string{
		"key/add?participant=FIRN":                           "did you mean FIRM",
		"key/add?participant=FIRM&rights=write":              "use read, or trade",
		"key/add?participant=FIRM&rights=":                   "use read, or trade",
		"key/add?participant=FIRM&exact_pages=maybe":         "use true or false",
		"key/add?participant=FIRM&max_rate=-1":               "0 for no limit",
		"key/add?participant=FIRM&dry_run=true":              "no such parameter",
		"key/add?participant=FIRM&label=a%0Ab":               "control characters",
		"key/add?participant=FIRM&password_hash=x&key=" + id: "not that of an API key",
		"key/remove?key=" + id:                               "no such key",
	} {
		for range 2 {
			if err := serve(t, r, request); err == nil || !strings.Contains(err.Error(), says) || len(r.APIKeys()) != 0 {
				t.Errorf("%s: %v, want %q", request, err, says)
			}
		}
	}
}

// Exports show the name, so an operator may well type it.
func TestTheSessionOfRESTOrdersIsExplained(t *testing.T) {
	r := openMarket()
	if err := serve(t, r, "key/add?participant=FIRM"); err != nil {
		t.Fatal(err)
	}
	err := serve(t, r, "cancel-orders?operator=o&session=web:FIRM")
	if err == nil || !strings.Contains(err.Error(), "name the participant FIRM") {
		t.Errorf("got %v", err)
	}
	// A participant cannot be disconnected, so that advice alone would lead nowhere.
	err = serve(t, r, "disconnect?operator=o&session=web:FIRM")
	if err == nil || !strings.Contains(err.Error(), "To disconnect a client, remove its key") {
		t.Errorf("got %v", err)
	}
}
