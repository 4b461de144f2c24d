package admin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"exchange/internal/cli/spelling"
)

// operatorKey has the name that goes on record.
const operatorKey = "operator"

// ReadJSON returns the parameters in a JSON object. They have the values that the command line
// takes. A number keeps its digits, an array stands for a list with commas, and null for no value.
func (o *Operation) ReadJSON(body []byte) (url.Values, error) {
	var object map[string]any
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if !json.Valid(body) || decoder.Decode(&object) != nil {
		return nil, errors.New("it is not a JSON object")
	}
	if key, found := repeatedKey(body); found {
		return nil, fmt.Errorf("%.40q is given twice", key)
	}
	request, keys := url.Values{}, []string{operatorKey}
	for _, p := range o.Parameters {
		keys = append(keys, p.Key)
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		text, plain := textOfJSON(object[key])
		switch {
		case !slices.Contains(keys, key): // a mistyped symbol must not halt the whole market
			return nil, fmt.Errorf("there is no parameter %.40q%s; %s lists them", key, spelling.Hint(key, keys), OpenAPIPath)
		case !plain:
			return nil, fmt.Errorf("%s must be a string, a number, a boolean, or an array of those", key)
		case object[key] != nil:
			request.Set(key, text)
		}
	}
	return request, nil
}

// repeatedKey finds a key that a valid JSON object has twice. A map would keep the last value.
func repeatedKey(object []byte) (key any, found bool) {
	decoder, seen := json.NewDecoder(bytes.NewReader(object)), map[any]bool{}
	for _, _ = decoder.Token(); decoder.More() && !found; _ = decoder.Decode(new(json.RawMessage)) {
		key, _ = decoder.Token()
		found, seen[key] = seen[key], true
	}
	return key, found
}

func textOfJSON(value any) (text string, plain bool) {
	switch value := value.(type) {
	case map[string]any:
		return "", false
	case []any:
		texts := make([]string, len(value))
		for i, element := range value {
			switch element.(type) {
			case nil, []any, map[string]any:
				return "", false
			}
			texts[i] = fmt.Sprint(element)
		}
		return strings.Join(texts, ","), true
	}
	return fmt.Sprint(value), true
}

// CompleteJSON does for a request from ReadJSON what the command line does before it sends one.
func (o *Operation) CompleteJSON(request url.Values) error {
	for _, p := range o.Parameters {
		if p.required() && !request.Has(p.Key) {
			return BadRequest{fmt.Errorf("the parameter %s is missing; %s lists them", p.Key, OpenAPIPath)}
		}
	}
	operator := request.Get(operatorKey)
	request.Del(operatorKey)
	if o.Prepare != nil {
		if err := o.Prepare(request); err != nil {
			return BadRequest{err}
		}
	}
	if operator == "" {
		operator = "unknown"
	}
	request.Set(operatorKey, operator)
	return nil
}

// required reports whether a JSON request needs the parameter. A program chooses a transfer's id
// itself, or it could not repeat the request safely.
func (p *Parameter) required() bool {
	return p.Flag == "" && !p.Optional && p.Key != PasswordKey || p.Key == TransferIDKey
}
