//go:build !planted

package publish

// planted marks the place of a bug that only a build with the tag planted has.
func planted(string) bool { return false }
