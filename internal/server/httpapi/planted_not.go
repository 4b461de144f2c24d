//go:build !planted

package httpapi

// planted marks the place of a bug that only a build with the tag planted has.
func planted(string) bool { return false }
