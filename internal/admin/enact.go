package admin

import (
	"errors"
	"fmt"
	"net/url"
	"slices"

	"exchange/book"
)

// enactment is an operation that is one record, and safe to repeat.
type enactment struct {
	// subject and result go on record.
	subject, result string
	// record runs on the leader's loop. It gives the record; nil: the state is as asked already.
	record func(*book.Market) (book.Record, error)
	// explain makes the error for a refusal by the book. It runs on the loop, and may be nil.
	explain func(*book.Market, book.Reason) error
}

// enact puts an operation on record, and returns when its record is applied.
func enact(r Replica, verb string, request url.Values, a *enactment) error {
	l, err := newLine(r, request, verb, a.subject)
	if err != nil {
		return BadRequest{err}
	}
	editor, err := r.Edit()
	if err != nil {
		return err
	}
	defer editor.Close()
	var record book.Record
	var refusal error
	if err := editor.Look(func(m *book.Market) { record, refusal = a.record(m) }); err != nil {
		return err
	}
	if refusal != nil {
		return l.refused(refusal)
	}
	if hasID(request) && record != nil {
		l.request = requestNumber(verb, request)
	}
	if err := l.begin(); err != nil {
		return fmt.Errorf("%w: %w", ErrUndecided, err)
	}
	if record != nil {
		events, err := editor.Decide([]book.Record{record})
		if errors.Is(err, ErrUndecided) {
			return err
		} else if err != nil { // the record may still be decided, so the client has to ask again
			return fmt.Errorf("%w: %w", ErrUndecided, err)
		}
		if why := events[0].Reason; why != book.NoReason {
			refusal = errors.New(why.String())
			if a.explain != nil {
				_ = editor.Look(func(m *book.Market) { refusal = a.explain(m, why) }) // the reason alone will do
			}
			return l.refused(refusal)
		}
	}
	l.complete(a.result, 0)
	return nil
}

// strict completes an operation that refuses parameters which it does not have, except the hidden
// ones that its command line adds.
func strict(o Operation, hidden ...string) *Operation {
	serve := o.Serve
	o.Serve = func(r Replica, request url.Values) (any, error) {
		for key, values := range request {
			if len(values) > 1 || key != "operator" && !o.Takes(key) && !slices.Contains(hidden, key) {
				return nil, BadRequest{fmt.Errorf("%q is given twice, or there is no such parameter; see exchange admin %s --help",
					key, o.Name)}
			}
		}
		if request.Has(RequestIDKey) && !hasID(request) {
			return nil, BadRequest{fmt.Errorf("%s is empty; give it a value, or leave it out", RequestIDKey)}
		}
		return serve(r, request)
	}
	return &o
}
