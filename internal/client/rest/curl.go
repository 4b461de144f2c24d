package rest

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Curl returns a signed request as a command for a POSIX shell. The replica is given as for New,
// and the options are further arguments of curl.
func (k Key) Curl(now time.Time, replica, method, target, body string, options ...string) string {
	// With -g, curl sends brackets and braces as they were signed.
	words := append([]string{"curl", "-sSg", "-X", method, replica + target}, options...)
	headers := k.Headers(now, method, target, body)
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		words = append(words, "-H", name+": "+headers.Get(name))
	}
	if body != "" {
		words = append(words, "--data-raw", body) // -d would read a file if the body began with @
	}
	for i, word := range words {
		if word == "" || strings.Trim(word, "-abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") != "" {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}
