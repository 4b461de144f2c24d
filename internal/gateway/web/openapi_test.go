package web

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// node is an object of openapi.json. Every answer in this package's tests is checked against it.
type node map[string]any

var described = func() (n node) {
	if err := json.Unmarshal(openAPI, &n); err != nil {
		panic(err)
	}
	return n
}()

func resolved(v any) node {
	n, _ := v.(map[string]any)
	if ref, is := n["$ref"].(string); is {
		return described.at(strings.Split(ref, "/")[1:]...)
	}
	return n
}

func (n node) at(keys ...string) node {
	for _, key := range keys {
		n = resolved(n[key])
	}
	return n
}

func (n node) list(key string) []any {
	if one, is := n[key].(string); is {
		return []any{one}
	}
	list, _ := n[key].([]any)
	return list
}

func (n node) answerSchema(method, path string, status int) node {
	if parts := strings.Split(path, "/"); len(parts) > 2 && n.at("paths", path) == nil {
		parts[2] = "{id}"
		path = strings.Join(parts, "/")
	}
	return n.at("paths", path, strings.ToLower(method), "responses", strconv.Itoa(status), "content", "application/json", "schema")
}

func (n node) checkAnswer(method, path string, status int, value any) error {
	schema := n.answerSchema(method, path, status)
	if schema == nil {
		return fmt.Errorf("openapi.json has no status %d for %s %s", status, method, path)
	}
	return schema.check(value)
}

// check knows the keywords of JSON Schema that the description uses for answers.
func (n node) check(value any) (err error) {
	kind := "null"
	switch v := value.(type) {
	case bool:
		kind = "boolean"
	case float64:
		kind = "number"
		if v == float64(int64(v)) && n["type"] == "integer" {
			kind = "integer"
		}
	case string:
		kind = "string"
		if pattern, has := n["pattern"].(string); has && !compiled(pattern).MatchString(v) ||
			n["enum"] != nil && !slices.Contains(n.list("enum"), value) {
			return fmt.Errorf("%q is not allowed", v)
		} else if n["format"] == "date-time" && !isTime(v) {
			return fmt.Errorf("%q is no time", v)
		}
	case []any:
		for i := 0; n["items"] != nil && i < len(v) && err == nil; i++ {
			err = n.at("items").check(v[i])
		}
		kind = "array"
	case map[string]any:
		kind, err = "object", n.checkObject(v)
	}
	if !slices.Contains(n.list("type"), any(kind)) {
		return fmt.Errorf("%v is no %v", value, n["type"])
	}
	return err
}

// patterns caches the schema's regular expressions, because each item of each answer needs them.
var patterns sync.Map

func compiled(pattern string) *regexp.Regexp {
	known, found := patterns.Load(pattern)
	if !found {
		known, _ = patterns.LoadOrStore(pattern, regexp.MustCompile(pattern))
	}
	return known.(*regexp.Regexp)
}

func isTime(text string) bool {
	_, valid := parseTime(text)
	return valid
}

// checkObject is stricter than JSON Schema: a schema that lists fields must list all of them.
func (n node) checkObject(object map[string]any) error {
	for _, name := range n.list("required") {
		if object[name.(string)] == nil {
			return fmt.Errorf("%s is missing", name)
		}
	}
	for name, value := range object {
		if schema := n.at("properties", name); schema != nil {
			if err := schema.check(value); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		} else if n["properties"] != nil {
			return fmt.Errorf("%s is not described", name)
		}
	}
	return nil
}

func TestEveryRouteIsDescribed(t *testing.T) {
	for path, methods := range routes {
		for method := range methods {
			if described.at("paths", path, strings.ToLower(method)) == nil {
				t.Errorf("openapi.json lacks %s %s", method, path)
			}
		}
	}
}

// Each operation works with the examples of all its parameters, and needs a key if it says so.
func TestEveryDescribedOperationWorks(t *testing.T) {
	for path := range described.at("paths") {
		for method := range described.at("paths", path) {
			r, operation := newReplica(t), described.at("paths", path, method)
			r.send(r.ann, post(`"side":"sell","price":"10","size":"50","account":"eve"`))
			r.send(r.bob, post(`"side":"buy","price":"10","size":"5"`))
			r.send(r.bob, post(`"side":"sell","price":"8","size":"5","stop_price":"9","account":"eve"`))
			target, query := path, url.Values{}
			for _, p := range operation.list("parameters") {
				if p := resolved(p); p["in"] == "path" {
					target = strings.Replace(target, "{id}", p["example"].(string), 1)
				} else {
					query.Set(p["name"].(string), fmt.Sprint(p["example"]))
				}
			}
			request := strings.TrimSuffix(strings.ToUpper(method)+" "+target+"?"+query.Encode(), "?")
			if body := operation.at("requestBody", "content", "application/json"); body != nil {
				r.checkExamples(strings.Replace(request, idOf(1), idOf(3), 1), body) // BOB has order 3.
			} else {
				r.expect(r.ann, request, 200)
			}
			r.ann.Key = "unknown"
			if a := r.send(r.ann, request); (a.status == 200) != (operation["security"] != nil) {
				t.Errorf("%s without a key: %d", request, a.status)
			}
		}
	}
}

func (r *replica) checkExamples(request string, body node) {
	unused := maps.Clone(body.at("schema", "properties"))
	for name := range body.at("examples") {
		example := map[string]any(body.at("examples", name, "value"))
		if err := body.at("schema").check(example); err != nil {
			r.t.Errorf("example %s: %v", name, err)
		}
		maps.DeleteFunc(unused, func(field string, _ any) bool { return example[field] != nil })
		text, _ := json.Marshal(example)
		r.expect(r.bob, request+" "+string(text), 200)
	}
	if len(unused) > 0 {
		r.t.Errorf("no example has %v", slices.Collect(maps.Keys(unused)))
	}
}

// oapi-codegen makes one Go type of each component, so no two of them may have the same Go name.
func TestComponentsHaveDifferentGoNames(t *testing.T) {
	seen := map[string]string{}
	for _, kind := range []string{"schemas", "parameters", "responses", "requestBodies"} {
		for name := range described.at("components", kind) {
			goName, named := described.at("components", kind, name)["x-go-name"].(string)
			if !named {
				goName = name
			}
			goName = strings.ToLower(goName)
			if other := seen[goName]; other != "" {
				t.Errorf("%s/%s has the Go name of %s: give it x-go-name", kind, name, other)
			}
			seen[goName] = kind + "/" + name
		}
	}
}
