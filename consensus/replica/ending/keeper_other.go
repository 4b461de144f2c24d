//go:build !linux || !(amd64 || arm64)

package ending

// CloseFirst changes nothing here.
func CloseFirst() error { return nil }

// Release has nothing to end here.
func Release() {}
