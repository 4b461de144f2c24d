package config

import "strings"

// A replica logs the errors of its file, so they must not repeat a password.

// notShown stands for a text that may be a password.
const notShown = "…"

// shownValue returns a wrong value for an error. The value may be a table with a password in it.
func shownValue(key, value string) string {
	if strings.Contains(key+value, "password") {
		return notShown
	}
	return value
}

// shownLine returns a line that is no TOML for an error. A single long word may have been pasted.
func shownLine(line string) string {
	const shortestGenerated = 10
	if len(line) >= shortestGenerated && !strings.Contains(line, " ") {
		return notShown
	}
	return shownValue("", line)
}
