package web

import (
	"encoding/json"
	"math/big"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"
)

// params are those of a request's query and body. A route takes the ones that it knows, and refuses
// the request if any is left: a filter that is not understood must not cancel everything. Only a
// route whose path names one order or one account ignores the parameters that it does not know.
type params []param

// param has its value as text, also a JSON number or a boolean. That of null is empty.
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

// maxParams bounds the different parameters of a query.
const maxParams = 64

// nextToken skips blanks and separators. The text must be the rest of a valid JSON value.
func nextToken(text string) string {
	for text != "" && (text[0] <= ' ' || text[0] == ',' || text[0] == ':') {
		text = text[1:]
	}
	return text
}

// withoutBrackets turns status[] and status[0] into status.
func withoutBrackets(name string) string {
	if plain, index, found := strings.Cut(name, "["); found && strings.TrimLeft(index, "0123456789") == "]" {
		return plain
	}
	return name
}

// saysNothing reports whether a value is what a typed library sends for a field that is not set:
// nothing, zero, false, the time of zero, or the UUID of zeros.
func saysNothing(value string) bool {
	return strings.Trim(value, "0.") == "" && value != "." || value == "false" || value == nobody ||
		strings.HasPrefix(value, "0001-01-01T00:00:00")
}

// appendJSON appends the fields of a JSON object, which must have no objects or arrays in it.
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

// cutString reads the string with which valid JSON begins.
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
	_ = json.Unmarshal([]byte(text[:end+1]), &unquoted) // it is valid
	return unquoted, text[end+1:]
}

// literal is the text of a JSON value without quotes. A number loses an exponent of up to two
// digits: Python writes 0.00001 as 1e-05.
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

// cut removes the first parameter of a name, and returns its value.
func (p *params) cut(name string) (value string, found bool) {
	at := slices.IndexFunc(*p, func(p param) bool { return p.name == name })
	if at < 0 {
		return "", false
	}
	value = (*p)[at].value
	*p = slices.Delete(*p, at, at+1)
	return value, true
}

// take is cut for a parameter that is absent if it is empty.
func (p *params) take(name string) string {
	value, _ := p.cut(name)
	return value
}

// takeSet is take for a parameter that is also absent if it says nothing.
func (p *params) takeSet(name string) string {
	if value := p.take(name); !saysNothing(value) {
		return value
	}
	return ""
}

// dropUnset removes the parameters of some names that say nothing.
func (p *params) dropUnset(names ...string) {
	*p = slices.DeleteFunc(*p, func(p param) bool { return slices.Contains(names, p.name) && saysNothing(p.value) })
}

// keepOnly removes the parameters of all other names.
func (p *params) keepOnly(name string) {
	*p = slices.DeleteFunc(*p, func(p param) bool { return p.name != name })
}

// left refuses a request with a parameter that was not taken, unless that says nothing.
func (p params) left() *refusal {
	if at := slices.IndexFunc(p, func(p param) bool { return !saysNothing(p.value) }); at >= 0 {
		return p[at:].anyLeft()
	}
	return nil
}

// anyLeft is left for a cancel, where even an empty parameter may be meant to narrow it.
func (p params) anyLeft() *refusal {
	if len(p) > 0 {
		return invalid("unknown or repeated parameter %.40q: /openapi.json lists those of each route", p[0].name)
	}
	return nil
}
