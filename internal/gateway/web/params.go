package web

import (
	"encoding/json"
	"math/big"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"
)

// params holds the parameters from a request's query and body. A handler removes the parameters
// that it knows, and refuses the request if any remain. Otherwise a mistyped filter could cancel
// all orders. Only a route whose path names one order or one account ignores unknown parameters.
type params []param

// param is one parameter of a request. JSON numbers and booleans are stored as text, and null is
// stored as the empty string.
type param struct{ name, value string }

const blanks = " \t\r\n"

func paramsOf(query *fasthttp.Args, body string) (p params, bad *refusal) {
	p = make(params, 0, 8)
	for name, value := range query.All() {
		next := param{withoutBrackets(string(name)), string(value)}
		if len(p) == maxParams {
			return nil, invalid("the query has more than %d parameters", maxParams)
		} else if !slices.Contains(p, next) {
			p = append(p, next)
		}
	}
	if text := strings.Trim(body, blanks); text == "" || text == "null" {
		return p, nil
	}
	inQuery := len(p)
	p, bad = p.appendJSON(body)
	if bad != nil || inQuery == 0 {
		return p, bad
	}
	fields := slices.DeleteFunc(p[inQuery:], func(field param) bool { return slices.Contains(p[:inQuery], field) })
	return p[:inQuery+len(fields)], nil
}

// maxParams is the maximum number of distinct parameters in a query string.
const maxParams = 64

// nextToken skips leading white space, commas and colons. The text must be a suffix of valid JSON.
func nextToken(text string) string {
	for text != "" && (text[0] <= ' ' || text[0] == ',' || text[0] == ':') {
		text = text[1:]
	}
	return text
}

// withoutBrackets removes an array suffix from a parameter's name, so that status[] and status[0]
// both become status.
func withoutBrackets(name string) string {
	if plain, index, found := strings.Cut(name, "["); found && strings.TrimLeft(index, "0123456789") == "]" {
		return plain
	}
	return name
}

// isUnset reports whether a value is a placeholder that statically typed client libraries send for
// an unset field: an empty string, zero, false, the zero time or the all-zero UUID.
func isUnset(value string) bool {
	return strings.Trim(value, "0.") == "" && value != "." || value == "false" || value == zeroUUID ||
		strings.HasPrefix(value, "0001-01-01T00:00:00")
}

// appendJSON appends the fields of a JSON object as parameters. It refuses nested objects and
// arrays.
func (p params) appendJSON(text string) (params, *refusal) {
	if !json.Valid([]byte(text)) {
		return nil, invalid("malformed JSON in the body")
	}
	rest, isObject := strings.CutPrefix(nextToken(text), "{")
	if !isObject {
		return nil, invalid("the body must be a JSON object")
	}
	for rest = nextToken(rest); rest[0] != '}'; rest = nextToken(rest) {
		var name, value string
		name, rest = cutString(rest)
		rest = nextToken(rest)
		switch rest[0] {
		case '{', '[':
			return nil, invalid("%.40q must be a string, a number or a boolean", name)
		case '"':
			value, rest = cutString(rest)
		default:
			end := strings.IndexAny(rest, blanks+",}")
			value, rest = literal(rest[:end]), rest[end:]
		}
		p = append(p, param{name, value})
	}
	return p, nil
}

// cutString decodes the JSON string at the start of the text, and also returns the text after it.
// The caller must have validated the JSON.
func cutString(text string) (value, rest string) {
	end, plain := 1, true
	for ; text[end] != '"'; end++ {
		plain = plain && text[end] != '\\' && text[end] < 0x80
		if text[end] == '\\' {
			end++
		}
	}
	if plain {
		return text[1:end], text[end+1:]
	}
	var unquoted string
	// Unmarshal cannot fail, because the caller has validated the JSON.
	_ = json.Unmarshal([]byte(text[:end+1]), &unquoted)
	return unquoted, text[end+1:]
}

// literal converts a JSON number, boolean or null to a parameter value. A number with an exponent
// of up to two digits becomes a plain decimal, because Python writes 0.00001 as 1e-05.
func literal(text string) string {
	if text == "null" {
		return ""
	}
	if at := strings.IndexAny(text, "eE"); at > 0 && len(strings.TrimLeft(text[at+1:], "+-")) <= 2 {
		if exact, isNumber := new(big.Rat).SetString(text); isNumber {
			return strings.TrimSuffix(strings.TrimRight(exact.FloatString(len(text)+99), "0"), ".")
		}
	}
	return text
}

// cut removes the first parameter with the given name, and returns its value.
func (p *params) cut(name string) (value string, found bool) {
	at := slices.IndexFunc(*p, func(p param) bool { return p.name == name })
	if at < 0 {
		return "", false
	}
	value = (*p)[at].value
	*p = slices.Delete(*p, at, at+1)
	return value, true
}

// take removes a parameter and returns its value, or an empty string if the parameter is absent.
func (p *params) take(name string) string {
	value, _ := p.cut(name)
	return value
}

// takeSet removes a parameter and returns its value. It returns an empty string if the parameter is
// absent, or has a placeholder value such as 0 (see isUnset).
func (p *params) takeSet(name string) string {
	if value := p.take(name); !isUnset(value) {
		return value
	}
	return ""
}

// dropUnset removes each of the named parameters that has a placeholder value (see isUnset).
func (p *params) dropUnset(names ...string) {
	*p = slices.DeleteFunc(*p, func(p param) bool { return slices.Contains(names, p.name) && isUnset(p.value) })
}

// keepOnly removes every parameter that does not have the given name.
func (p *params) keepOnly(name string) {
	*p = slices.DeleteFunc(*p, func(p param) bool { return p.name != name })
}

// refuseUnknown returns an error if a parameter remains that the handler has not consumed. It
// ignores parameters with a placeholder value (see isUnset).
func (p params) refuseUnknown() *refusal {
	if at := slices.IndexFunc(p, func(p param) bool { return !isUnset(p.value) }); at >= 0 {
		return p[at:].refuseAny()
	}
	return nil
}

// refuseAny returns an error if any parameter remains, even an empty parameter. Cancels use this
// stricter check, because the client may have meant the parameter as a filter.
func (p params) refuseAny() *refusal {
	if len(p) > 0 {
		return invalid("unknown or repeated parameter %.40q: /openapi.json lists those of each route", p[0].name)
	}
	return nil
}
