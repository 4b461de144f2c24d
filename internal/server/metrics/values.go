package metrics

import "github.com/prometheus/client_golang/prometheus"

// metric is one value of /metrics, or a histogram.
type metric struct {
	name, means string
	kind        prometheus.ValueType
	value       float64
	labels      []string // names and values in turn
	// of a histogram: how many were at most so long, in s; value is their sum then
	buckets map[float64]uint64
	count   uint64
}

func gauge[N int | int64 | uint64 | float64](name, means string, value N, labels ...string) metric {
	return metric{name: name, means: means, kind: prometheus.GaugeValue, value: float64(value), labels: labels}
}

func counter[N int | int64 | uint64 | float64](name, means string, value N, labels ...string) metric {
	m := gauge(name, means, value, labels...)
	m.kind = prometheus.CounterValue
	return m
}

// flag is a gauge of 1 or 0.
func flag(name, means string, is bool, labels ...string) metric {
	value := 0
	if is {
		value = 1
	}
	return gauge(name, means, value, labels...)
}

// histogram is one of durations. counts has one class more than bounds, which are in ns, as sum is.
func histogram(name, means string, bounds []int64, counts []uint64, sum int64) metric {
	m := metric{name: name, means: means, value: float64(sum) / 1e9, buckets: map[float64]uint64{}}
	for class, n := range counts {
		m.count += n
		if class < len(bounds) {
			m.buckets[float64(bounds[class])/1e9] = m.count
		}
	}
	return m
}

// made is the metric as Prometheus' client has it.
func (m *metric) made() prometheus.Metric {
	var names, values []string
	for i := 0; i < len(m.labels); i += 2 {
		names, values = append(names, m.labels[i]), append(values, m.labels[i+1])
	}
	desc := prometheus.NewDesc(m.name, m.means, names, nil)
	if m.buckets != nil {
		return prometheus.MustNewConstHistogram(desc, m.count, m.value, m.buckets, values...)
	}
	return prometheus.MustNewConstMetric(desc, m.kind, m.value, values...)
}
