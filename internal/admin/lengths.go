package admin

import (
	"fmt"
	"net/url"
	"slices"
)

// The limits of a request. They are checked before anything else reads its text.
const (
	// MaxBody bounds the body of a request that has a file, and maxForm that of any other.
	MaxBody = 32 << 20
	maxForm = 256 << 10
	// maxValue bounds a parameter in bytes, and maxList one that takes a list, such as holidays.
	maxValue = 1024
	maxList  = 16 << 10
	// maxParameters is well above what any operation takes.
	maxParameters = 100
)

// BodyLimit returns the most bytes that the body of a request may have.
func (o *Operation) BodyLimit() int {
	if o.Takes(FileKey) {
		return MaxBody
	}
	return maxForm
}

// CheckLengths refuses a request that exceeds a limit. The error repeats no value.
func (o *Operation) CheckLengths(request url.Values) error {
	count := 0
	for key, values := range request {
		count += len(values)
		if count > maxParameters {
			return BadRequest{fmt.Errorf("the request has more than the limit of %d parameters; %s lists those "+
				"that it takes", maxParameters, OpenAPIPath)}
		}
		most, step := maxValue, "give one value, not a list or a file"
		switch at := slices.IndexFunc(o.Parameters, func(p Parameter) bool { return p.Key == key }); {
		case at < 0 && key != operatorKey:
			key = "an unknown parameter"
		case key == FileKey:
			most, step = MaxBody, "is it the right file?"
		case key == PasswordKey:
			step = "choose a shorter one"
		case at >= 0 && o.Parameters[at].list:
			most, step = maxList, "shorten the list"
		}
		for _, value := range values {
			if len(value) > most {
				return BadRequest{fmt.Errorf("%s has %d bytes, and the limit is %d; %s", key, len(value), most, step)}
			}
		}
	}
	return nil
}
