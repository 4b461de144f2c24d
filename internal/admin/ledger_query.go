package admin

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"exchange/internal/ledger"
)

// mostRows bounds one answer of ledger and of transfers.
const mostRows = 1000

// pageParameters are those that both lists take.
var pageParameters = []Parameter{
	{Key: "from", Flag: "from", Usage: "only rows from this time on, like 2027-01-31T09:30:00Z, or from this date in UTC"},
	{Key: "to", Flag: "to", Usage: "only rows before this time, or up to the end of this date in UTC"},
	{Key: "after", Flag: "after", Usage: "the next page: only rows older than the one with this id"},
	{Key: "limit", Flag: "limit", Number: true, Usage: "how many rows, up to 1000 (default: 100)"},
}

// pageQuery reads the pageParameters and the participant. Its Limit is one more than the page's, so
// that the answer can say whether there are more rows.
func pageQuery(request url.Values) (ledger.Query, error) {
	limit, err := strconv.Atoi(cmp.Or(request.Get("limit"), "100"))
	if err != nil || limit < 1 || limit > mostRows {
		return ledger.Query{}, BadRequest{fmt.Errorf("limit %q: use 1 to %d", request.Get("limit"), mostRows)}
	}
	q := ledger.Query{Participant: request.Get("participant"), Limit: limit + 1}
	after, valid := ledger.ParseID(request.Get("after"))
	if valid {
		q.High = after
	} else if request.Get("after") != "" {
		return q, BadRequest{errors.New("after: give the id of a row, like 4711-1")}
	}
	q.From, err = rowTime(request, "from", 0)
	if err != nil {
		return q, err
	}
	q.To, err = rowTime(request, "to", 1)
	if err != nil {
		return q, err
	}
	if q.To != 0 && q.To <= q.From {
		return q, BadRequest{errors.New("to must be later than from")}
	}
	return q, nil
}

// rowTime reads a time, or a date to which it adds so many days. It returns ns; 0: none is given.
func rowTime(request url.Values, key string, days int) (int64, error) {
	text := request.Get(key)
	if text == "" {
		return 0, nil
	}
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		at, err = time.Parse(time.DateOnly, text)
		at = at.AddDate(0, 0, days)
	}
	if err != nil {
		return 0, BadRequest{fmt.Errorf("%s %q: give a time like 2027-01-31T09:30:00Z, or a date like 2027-01-31", key, text)}
	}
	const lastSecond = 9e9 // in the year 2255; later ones do not fit
	if at.Unix() > lastSecond {
		return lastSecond * 1e9, nil
	}
	if at.Unix() < 1 {
		return 1, nil
	}
	return at.UnixNano(), nil
}
