//go:build !amd64

package bench

const startsCallgrindLate = false

func instrument(bool) {}
