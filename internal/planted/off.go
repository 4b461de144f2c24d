//go:build !planted

package planted

// Bug reports whether the named bug is switched on. In this build no bug is.
func Bug(string) bool { return false }

// Once is Bug for a bug that shows only once in a process.
func Once(string) bool { return false }

// Clock returns the wall clock in a build with the tag planted, and 0 in this build.
func Clock() int64 { return 0 }
