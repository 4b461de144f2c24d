package main

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// lineSet collects lines like "GET /v1/status: .feed.session string". Any goroutine may use it.
type lineSet struct {
	mu    sync.Mutex
	lines map[string]bool
}

func (s *lineSet) add(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lines == nil {
		s.lines = map[string]bool{}
	}
	s.lines[line] = true
}

func (s *lineSet) has(line string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lines[line]
}

func (s *lineSet) all() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.lines))
}

// addJSON adds the keys of all JSON values at the start of a text. It returns the last value.
func (s *lineSet) addJSON(answer string, text []byte) (last any) {
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var value any
		if decoder.Decode(&value) != nil {
			return last
		}
		s.addValue(answer+": ", value)
		last = value
	}
}

// numbered matches a key that is data: a replica's id, for example.
var numbered = regexp.MustCompile(`^\d+$`)

// addValue adds a line for each key, and another one with the type of its value. The key alone
// stands for a null or an empty list, which may get a value later.
func (s *lineSet) addValue(path string, value any) {
	if !strings.HasSuffix(path, " ") {
		s.add(path)
	}
	typed := func(as string) { s.add(strings.TrimSpace(path) + " " + as) }
	switch v := value.(type) {
	case map[string]any:
		for key, below := range v {
			s.addValue(path+"."+numbered.ReplaceAllString(key, "N"), below)
		}
	case []any:
		for _, below := range v {
			s.addValue(path+"[]", below)
		}
	case string:
		if strings.HasSuffix(path, ": .schema") {
			typed("is " + v)
		} else {
			typed("string")
		}
	case float64:
		typed("number")
	case bool:
		typed("boolean")
	}
}

var (
	metricType  = regexp.MustCompile(`(?m)^# TYPE (exchange_\w+) (\w+)$`)
	metricValue = regexp.MustCompile(`(?m)^(exchange_\w+)\{(.*)\} `)
	metricLabel = regexp.MustCompile(`(\w+)="(?:\\.|[^"\\])*"`)
)

// addMetrics adds the type and the labels of each metric. Those of the Go runtime are a library's.
func (s *lineSet) addMetrics(text string) {
	for _, m := range metricType.FindAllStringSubmatch(text, -1) {
		s.add("metric " + m[1] + ": " + m[2])
	}
	for _, m := range metricValue.FindAllStringSubmatch(text, -1) {
		for _, label := range metricLabel.FindAllStringSubmatch(m[2], -1) {
			s.add("metric " + m[1] + ": label " + label[1])
		}
	}
}

// withoutImplied drops each line that a longer one implies.
func withoutImplied(lines []string) []string {
	implied := map[string]bool{}
	for _, line := range lines {
		for i := strings.Index(line, ": ") + 2; i > 1 && i < len(line); i++ {
			if strings.ContainsRune(" .[", rune(line[i])) {
				implied[line[:i]] = true
			}
		}
	}
	return slices.DeleteFunc(lines, func(line string) bool { return implied[line] })
}
