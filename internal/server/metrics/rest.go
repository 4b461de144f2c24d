package metrics

import (
	"strconv"
	"time"
)

// RESTCounts calls visit for each method and status of signed REST requests, with the number of
// those requests and their total duration.
type RESTCounts func(visit func(method string, status int, answers int64, took time.Duration))

func (each RESTCounts) metrics() (all []metric) {
	if each == nil {
		return nil
	}
	each(func(method string, status int, answers int64, took time.Duration) {
		labels := []string{"method", method, "status", strconv.Itoa(status)}
		all = append(all,
			counter("exchange_rest_requests_total", "Signed REST requests, by method and status. POST enters an order.",
				answers, labels...),
			counter("exchange_rest_request_seconds_total", "Sum of the durations of signed REST requests.",
				took.Seconds(), labels...))
	})
	return all
}
