package admin

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
)

// OpenAPIPath is the route of the description that OpenAPI returns.
const OpenAPIPath = "/v1/openapi.json"

// node is an object of the description.
type node = map[string]any

// OpenAPI returns the description of all operations, in OpenAPI 3.0. It is made from the table and
// from the types of the answers.
var OpenAPI = sync.OnceValue(func() []byte {
	paths, types := node{}, schemas{"Error": node{"type": "object", "required": []string{"message"}, "properties": node{
		"message": node{"type": "string"},
		"leader":  node{"type": "string", "description": "The leader's address, if this replica is not the leader."},
	}}}
	for _, o := range Operations {
		paths[o.Path()] = node{strings.ToLower(o.Method()): o.describe(types)}
	}
	text, err := json.MarshalIndent(node{
		"openapi": "3.0.3",
		"info": node{"title": "Exchange: operators' API", "version": "1",
			"description": "Each operation is a command of exchange admin. docs/connect/back-office.md is the manual."},
		"servers": []node{{"url": "/"}}, "security": []node{{"operator": []string{}}}, "paths": paths,
		"components": node{"schemas": types, "securitySchemes": node{"operator": node{"type": "http", "scheme": "basic"}}},
	}, "", "  ")
	if err != nil {
		panic(err)
	}
	return text
})

var failures = map[string]string{
	"400": "The request is wrong.",
	"401": "The login is wrong.",
	"403": "The operator's role does not allow it.",
	"409": "The cluster's state does not allow it.",
	"502": "The leader did not answer. The action may have been carried out.",
	"503": "There is no leader now, or the leader has changed. The action may have been carried out.",
}

func jsonContent(schema node) node { return node{"application/json": node{"schema": schema}} }

func (o *Operation) describe(types schemas) node {
	responses := node{"200": node{"description": "Done.", "content": jsonContent(o.answerSchema(types))}}
	for status, text := range failures {
		responses[status] = node{"description": text, "content": jsonContent(schemaNamed("Error"))}
	}
	words := strings.FieldsFunc(o.Name, func(r rune) bool { return r == ' ' || r == '-' })
	for i := 1; i < len(words); i++ {
		words[i] = capital(words[i])
	}
	described := node{"operationId": strings.Join(words, ""), "summary": o.Short, "responses": responses,
		"description": strings.TrimSpace(o.Long + "\n\nIt needs the role " + string(o.Role()) + "."),
		"x-role":      o.Role(), "x-repeatable": o.repeatableAsJSON()}
	if o.ReadOnly {
		parameters := []node{}
		for _, p := range o.Parameters {
			parameters = append(parameters, node{"name": p.Key, "in": "query", "required": p.required(), "schema": p.schema()})
		}
		described["parameters"] = parameters
		return described
	}
	properties := node{operatorKey: node{"type": "string", "description": "The name for the audit log, if there is no login."}}
	var required []string
	for _, p := range o.Parameters {
		properties[p.Key] = p.schema()
		if p.required() {
			required = append(required, p.Key)
		}
	}
	body := objectSchema(properties, required)
	body["additionalProperties"] = false
	described["requestBody"] = node{"required": true, "content": jsonContent(body)}
	return described
}

// repeatableAsJSON is false where a replica may generate a secret: a second request makes another
// one. The command line generates it once, before its first request.
func (o *Operation) repeatableAsJSON() bool { return o.ReadOnly || o.Repeatable && o.Hash == nil }

func (p *Parameter) schema() node {
	schema := node{"type": "string"}
	if p.Bool {
		schema["type"] = "boolean"
	} else if p.Number {
		schema["type"] = "integer"
	}
	if p.Usage != "" {
		schema["description"] = p.Usage
	}
	return schema
}

func (o *Operation) answerSchema(types schemas) node {
	if o == Switchover {
		return types.of(reflect.TypeFor[Handover]())
	}
	answer := o.NewAnswer()
	if l, is := answer.(*List); is { // its keys are the settings that are set
		return objectSchema(node{l.key(): types.of(reflect.TypeOf(l.Rows))}, []string{l.key()})
	}
	return types.of(reflect.TypeOf(answer).Elem())
}

func objectSchema(properties node, required []string) node {
	schema := node{"type": "object", "properties": properties}
	if len(required) > 0 {
		schema["required"] = required
	}
	return schema
}

func capital(word string) string { return strings.ToUpper(word[:1]) + word[1:] }

// schemas has those of the named structs.
type schemas node

func schemaNamed(name string) node { return node{"$ref": "#/components/schemas/" + name} }

// of returns the schema of what encoding/json makes of a type.
func (all schemas) of(t reflect.Type) node {
	switch pointer := reflect.PointerTo(t); {
	case t == reflect.TypeFor[time.Time]():
		return node{"type": "string", "format": "date-time"}
	case pointer.Implements(reflect.TypeFor[json.Marshaler]()), t.Kind() == reflect.Interface:
		return node{}
	case pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]()), t.Kind() == reflect.String:
		return node{"type": "string"}
	}
	switch t.Kind() {
	case reflect.Bool:
		return node{"type": "boolean"}
	case reflect.Float32, reflect.Float64:
		return node{"type": "number"}
	case reflect.Pointer:
		return node{"nullable": true, "allOf": []node{all.of(t.Elem())}}
	case reflect.Slice, reflect.Array:
		return node{"type": "array", "nullable": true, "items": all.of(t.Elem())}
	case reflect.Map:
		return node{"type": "object", "nullable": true, "additionalProperties": all.of(t.Elem())}
	case reflect.Struct:
		return all.ofStruct(t)
	}
	return node{"type": "integer", "format": "int64"}
}

func (all schemas) ofStruct(t reflect.Type) node {
	name := t.Name()
	if _, home, _ := strings.Cut(t.PkgPath(), "/"); home != "internal/admin" && name != "" {
		name = capital(home[strings.LastIndex(home, "/")+1:]) + name
	}
	if _, known := all[name]; known {
		return schemaNamed(name)
	} else if name == "" {
		return objectSchema(all.fields(t))
	}
	all[name] = nil // the type may contain itself
	all[name] = objectSchema(all.fields(t))
	return schemaNamed(name)
}

func (all schemas) fields(t reflect.Type) (properties node, required []string) {
	properties = node{}
	for f := range t.Fields() {
		key, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && key == "" && f.Type.Kind() == reflect.Struct:
			inner, needed := all.fields(f.Type)
			for key, schema := range inner {
				if properties[key] == nil {
					properties[key] = schema
				}
			}
			required = append(required, needed...)
			continue
		case !f.IsExported() || key == "-":
			continue
		case key == "":
			key = f.Name
		}
		properties[key] = all.of(f.Type)
		if strings.Contains(options, "string") {
			properties[key] = node{"type": "string"}
		}
		if !strings.Contains(options, "omit") {
			required = append(required, key)
		}
	}
	slices.Sort(required)
	return properties, slices.Compact(required)
}
