//go:build !linux

package daemon

func listenForReloads(func() Reloaded) error { return nil }

// Reload returns ErrNoReloadSocket, because only Linux has abstract sockets.
func Reload(int) (Reloaded, error) { return Reloaded{}, ErrNoReloadSocket }
