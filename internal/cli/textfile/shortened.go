package textfile

import "strings"

// These are the longest word and the longest line of an error that Shortened leaves whole, in
// bytes. Paths, addresses and hashes are shorter.
const longestWord, longestLine = 300, 4000

// Shortened leaves out the middle of each very long word and line of an error, so that the error
// does not repeat a huge input. The end stays, because it says what to do.
func Shortened(text string) string {
	if len(text) <= longestWord {
		return text
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		words := strings.Split(withoutMiddle(line, longestLine, longestLine/8), " ")
		for j, word := range words {
			words[j] = withoutMiddle(word, longestWord, longestWord/8)
		}
		lines[i] = strings.Join(words, " ")
	}
	return strings.Join(lines, "\n")
}

// withoutMiddle keeps only so many bytes at each end of a text that is longer than most.
func withoutMiddle(text string, most, kept int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:kept]+"…"+text[len(text)-kept:], "")
}
