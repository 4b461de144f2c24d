package web

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"exchange/internal/testprogram/generated"
)

var _ = flag.Bool("rewrite", false, "write docs/reference/generated/rest-fields.md anew")

const fieldsPageHead = `# REST routes and fields

This page shows the OpenAPI description that each replica serves as ` + "`/openapi.json`" + `. Other pages
have the rules for [signatures, orders and errors](../rest.md), [lists](../rest-lists.md) and
[public data](../products.md).
`

func TestGeneratedRESTFieldsPage(t *testing.T) {
	p := &fieldsPage{t: t}
	p.WriteString(fieldsPageHead)
	p.routes("Signed routes", false)
	p.routes("Public routes", true)
	p.schemas()
	generated.Check(t, "rest-fields.md", p.String())
}

// fieldsPage writes openapi.json as Markdown, in the order of the file.
type fieldsPage struct {
	strings.Builder
	t *testing.T
}

func (p *fieldsPage) routes(title string, public bool) {
	fmt.Fprintf(p, "\n## %s\n", title)
	for _, route := range p.keys("paths") {
		for _, method := range p.keys("paths", route) {
			needsNoKey := described.at("paths", route, method)["security"] != nil
			if needsNoKey == public {
				p.operation(route, method)
			}
		}
	}
}

func (p *fieldsPage) operation(route, method string) {
	operation := described.at("paths", route, method)
	name := strings.ToUpper(method) + " " + route
	fmt.Fprintf(p, "\n### `%s`\n", name)
	details, _ := operation["description"].(string)
	p.paragraph(p.explanation(name, operation["summary"]) + " " + details)
	if body := operation.at("requestBody", "content", "application/json"); body != nil {
		fmt.Fprintf(p, "\nBody: %s.\n", typeText(body.unresolved("schema")))
	}
	var rows []string
	for _, listed := range operation.list("parameters") {
		parameter := resolved(listed)
		meaning := p.explanation(fmt.Sprint(name, " ", parameter["name"]), parameter["description"])
		rows = append(rows, fmt.Sprintf("`%s` | %s | %s", parameter["name"], typeText(parameter.unresolved("schema")), meaning))
	}
	p.table("parameter | type | meaning", rows)
	p.answer([]string{"paths", route, method, "responses", "200"})
}

// answer writes the response to which these keys lead.
func (p *fieldsPage) answer(at []string) {
	content := below(at, "content", "application/json")
	fmt.Fprintf(p, "\nAnswer: %s.\n", typeText(described.at(content...).unresolved("schema")))
	p.table("field | type | meaning", p.fields("", below(content, "schema")))
	p.table("field | type | meaning", p.fields("", below(content, "schema", "items")))
	var rows []string
	for _, name := range p.keys(below(at, "headers")...) {
		header := described.at(below(at, "headers", name)...)
		rows = append(rows, fmt.Sprintf("`%s` | %s", name, p.explanation(name, header["description"])))
	}
	p.table("header of the answer | meaning", rows)
}

func (p *fieldsPage) schemas() {
	p.WriteString("\n## Types\n")
	for _, name := range p.keys("components", "schemas") {
		at := []string{"components", "schemas", name}
		fmt.Fprintf(p, "\n### %s\n", name)
		schema := described.at(at...)
		if schema["enum"] != nil {
			p.paragraph("One of " + typeText(schema) + ".")
		}
		if schema["properties"] == nil {
			p.paragraph(p.explanation(name, schema["description"]))
		}
		p.table("field | type | meaning", p.fields("", at))
	}
}

// fields returns a row for each field of a schema, and for the fields of the objects inside it.
func (p *fieldsPage) fields(prefix string, at []string) (rows []string) {
	properties := below(at, "properties")
	for _, name := range p.keys(properties...) {
		field := described.at(properties...).unresolved(name)
		meaning := p.explanation(fmt.Sprint(below(at, name)), field["description"])
		rows = append(rows, fmt.Sprintf("`%s%s` | %s | %s", prefix, name, typeText(field), meaning))
		rows = append(rows, p.fields(prefix+name+".", below(properties, name))...)
	}
	return rows
}

func typeText(schema node) string {
	if ref, is := schema["$ref"].(string); is {
		return fmt.Sprintf("[%s](#%s)", path.Base(ref), strings.ToLower(path.Base(ref)))
	}
	if items := schema.unresolved("items"); items != nil {
		return "array of " + typeText(items)
	}
	var values []string
	for _, value := range schema.list("enum") {
		values = append(values, fmt.Sprintf("`%v`", value))
	}
	if values != nil {
		return strings.Join(values, ", ")
	}
	return fmt.Sprint(schema["type"])
}

// explanation returns a description as text, and fails the test if there is none.
func (p *fieldsPage) explanation(subject string, description any) string {
	text, _ := description.(string)
	if text == "" {
		p.t.Errorf("openapi.json does not explain %s", subject)
	}
	return text
}

// paragraph writes text in lines of at most 100 columns.
func (p *fieldsPage) paragraph(text string) {
	line := ""
	for word := range strings.FieldsSeq(text) {
		if len(line)+len(word) > 100 {
			fmt.Fprintln(p, strings.TrimSpace(line))
			line = ""
		}
		line += word + " "
	}
	fmt.Fprintln(p, strings.TrimSpace(line))
}

// table writes a table, unless it has no rows.
func (p *fieldsPage) table(head string, rows []string) {
	if len(rows) == 0 {
		return
	}
	fmt.Fprintf(p, "\n| %s |\n|%s\n", head, strings.Repeat("---|", strings.Count(head, "|")+1))
	for _, row := range rows {
		fmt.Fprintf(p, "| %s |\n", row)
	}
}

// keys returns the keys of an object of openapi.json in the order of the file, which a map loses.
// It follows no $ref, and returns nothing if there is no such object.
func (p *fieldsPage) keys(at ...string) (keys []string) {
	text := json.RawMessage(openAPI)
	for _, key := range at {
		var object map[string]json.RawMessage
		p.must(json.Unmarshal(text, &object))
		text = object[key]
		if text == nil {
			return nil
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	_, err := decoder.Token() // This is the opening brace.
	p.must(err)
	for decoder.More() {
		key, err := decoder.Token()
		p.must(err)
		p.must(decoder.Decode(new(json.RawMessage)))
		keys = append(keys, key.(string))
	}
	return keys
}

func (p *fieldsPage) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func below(at []string, keys ...string) []string { return slices.Concat(at, keys) }

// unresolved returns the object under a key as it is written, with its $ref and description.
func (n node) unresolved(key string) node {
	object, _ := n[key].(map[string]any)
	return object
}
