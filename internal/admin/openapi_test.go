package admin

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"exchange/internal/logon"
)

// description is the OpenAPI description as a client reads it.
type description map[string]any

func (d description) at(keys ...string) description {
	for _, key := range keys {
		d, _ = d[key].(map[string]any)
	}
	return d
}

// check holds a value to a schema. It also refuses a key that the schema does not have.
func (d description) check(schema description, value any) error {
	if ref, is := schema["$ref"].(string); is {
		return d.check(d.at(strings.Split(ref, "/")[1:]...), value)
	} else if value == nil && schema["nullable"] == true || schema != nil && len(schema) == 0 {
		return nil
	} else if all, is := schema["allOf"].([]any); is {
		return d.check(all[0].(map[string]any), value)
	}
	kind := "null"
	switch v := value.(type) {
	case string:
		kind = "string"
	case bool:
		kind = "boolean"
	case float64:
		kind = map[bool]string{true: "number", false: "integer"}[schema["type"] == "number" || v != float64(int64(v))]
	case []any:
		for _, item := range v {
			if err := d.check(schema.at("items"), item); err != nil {
				return err
			}
		}
		kind = "array"
	case map[string]any:
		required, _ := schema["required"].([]any)
		for _, key := range required {
			if _, has := v[key.(string)]; !has {
				return fmt.Errorf("%s is missing", key)
			}
		}
		for key, field := range v {
			inner := schema.at("properties", key)
			if inner == nil {
				inner = schema.at("additionalProperties")
			}
			if err := d.check(inner, field); err != nil {
				return fmt.Errorf("%s: %w", key, err)
			}
		}
		kind = "object"
	}
	if schema["type"] != kind {
		return fmt.Errorf("%v is described as %v", value, schema["type"])
	}
	return nil
}

func TestAnswersFitTheDescription(t *testing.T) {
	var d description
	if err := json.Unmarshal(OpenAPI(), &d); err != nil {
		t.Fatal(err)
	}
	fits := func(o *Operation, answer any, keys ...string) {
		t.Helper()
		var value any
		text, _ := json.Marshal(answer)
		_ = json.Unmarshal(text, &value)
		keys = slices.Concat([]string{"paths", o.Path(), strings.ToLower(o.Method())}, keys, []string{"content", "application/json", "schema"})
		if err := d.check(d.at(keys...), value); err != nil {
			t.Errorf("%s: %s: %v", o.Name, text, err)
		}
	}
	r := openMarket()
	for _, request := range []string{
		`participant/add {"name":"NEW","max_open_orders":"5"}`,
		`key/add {"participant":"NEW","rights":"read"}`,
		`deposit {"participant":"NEW","currency":"USD","amount":"100.50","transfer_id":"a"}`,
		`withdraw {"participant":"NEW","currency":"USD","amount":"1","transfer_id":"b"}`,
		`operator/add {"name":"ann","role":"viewer","dry_run":true}`,
		`instrument/import {"file":"symbol,tick\nXYZ,0.01\n"}`,
		`halt {"symbol":"ABC"}`, `block {"participant":"FIRM"}`, `new-day {"reset":"keep","request_id":"a"}`,
	} {
		path, body, _ := strings.Cut(request, " ")
		o := At("/v1/" + path)
		fits(o, json.RawMessage(body), "requestBody")
		values, err := o.ReadJSON([]byte(body))
		if err == nil {
			err = o.CompleteJSON(values)
		}
		var answer any
		if err == nil {
			answer, err = o.Serve(r, values)
		}
		if err != nil {
			t.Fatalf("%s: %v", request, err)
		}
		fits(o, answer, "responses", "200")
	}
	request := url.Values{"participant": {"NEW"}, "limit": {"1"}}
	for _, balance := range []string{"99.5", "100.5"} {
		answer, err := listLedger.Serve(r, request)
		page, _ := answer.(*LedgerPage)
		if err != nil || len(page.Rows) != 1 || page.Rows[0].Balance != balance || page.More != (balance == "99.5") {
			t.Fatalf("the ledger has %+v: %v", page, err)
		}
		fits(listLedger, page, "responses", "200")
		request.Set("after", page.Rows[0].ID)
	}
	for _, o := range Operations {
		if o.NewAnswer != nil {
			fits(o, o.NewAnswer(), "responses", "200")
		}
		if o.ReadOnly && len(o.Parameters) == 0 || o.Name == "balances" {
			if answer, err := o.Serve(r, url.Values{}); err == nil {
				fits(o, answer, "responses", "200")
			} else if o.Name != "member list" { // that needs a cluster
				t.Errorf("%s: %v", o.Name, err)
			}
		}
	}
}

func TestRolesOfOperations(t *testing.T) {
	for role, names := range map[logon.Role]string{
		logon.Viewer: "actions balances key/list trade/list operator/list member/list",
		logon.Market: "halt resume phase trade/cancel trade/correct cancel-orders block new-day",
		logon.Treasury: "deposit withdraw participant/add participant/change participant/remove key/add key/remove " +
			"end-funds require-cover",
		logon.Admin: "operator/add operator/change apply export switchover member/add instrument/add session/add " +
			"account/change",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := At("/v1/" + name).Role(); got != role {
				t.Errorf("%s needs %s, want %s", name, got, role)
			}
		}
	}
}

func TestWhatMakesASecretIsNotRepeatable(t *testing.T) {
	for name, want := range map[string]bool{"deposit": true, "key/remove": true, "key/add": false, "operator/add": false} {
		if got := At("/v1/" + name).describe(schemas{})["x-repeatable"]; got != want {
			t.Errorf("%s: x-repeatable is %v", name, got)
		}
	}
}
