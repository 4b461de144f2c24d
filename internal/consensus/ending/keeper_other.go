//go:build !linux || !(amd64 || arm64)

package ending

// CloseFirst does nothing on this system.
func CloseFirst() error { return nil }

// Release does nothing on this system.
func Release() {}
