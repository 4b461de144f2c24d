//go:build !planted

package web

// planted is the place of a bug that a build with the tag planted can have (planted.go).
func planted(string) bool { return false }
