// Package spelling finds the intended word for a mistyped command, flag or configuration key.
package spelling

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Nearest gives the known word that the typed one was meant to be, "" if it is like none of them.
// Of several that are as near, the first.
func Nearest(typed string, known []string) string {
	typed = strings.ToLower(typed)
	slips := max(1, len(typed)/3) // one in three letters
	best, least := "", 1+slips
	// A market has thousands of names, so all words share these buffers.
	var lower []byte
	var rows []int
	for _, word := range known {
		lower = lower[:0]
		for _, letter := range word {
			lower = utf8.AppendRune(lower, unicode.ToLower(letter))
		}
		if len(typed)-len(lower) >= least { // A long text costs no more than a word.
			continue
		}
		rows = slices.Grow(rows, 3*(len(lower)+1))
		d := distance(typed, lower, rows[:cap(rows)])
		if len(typed) >= 3 && len(lower) >= len(typed) && string(lower[:len(typed)]) == typed {
			d = min(d, slips) // cut short
		}
		if d < least {
			best, least = word, d
		}
	}
	return best
}

// Hint is the end of an error message that names the nearest word, "" without one.
func Hint(typed string, known []string) string {
	if word := Nearest(typed, known); word != "" {
		return "; did you mean " + word + "?"
	}
	return ""
}

// distance counts the letters to insert, delete, replace or exchange with their neighbour to make b
// of a. It works in rows, which must have room for three times len(b)+1 numbers.
func distance(a string, b []byte, rows []int) int {
	n := len(b) + 1
	before, last, row := rows[:n], rows[n:2*n], rows[2*n:3*n]
	for j := range last {
		last[j] = j
	}
	for i := range len(a) {
		row[0] = i + 1
		for j := range len(b) {
			differs := 1
			if a[i] == b[j] {
				differs = 0
			}
			row[j+1] = min(last[j+1]+1, row[j]+1, last[j]+differs)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, last, row = last, row, before
	}
	return last[len(b)]
}
