//go:build !linux || !(amd64 || arm64)

package shm

import (
	"fmt"
	"runtime"

	"exchange/rdmaio"
)

// Provider is a placeholder, because this system does not support the shm transport.
type Provider struct{ rdmaio.Provider }

func unsupported() error {
	return fmt.Errorf("shm: %s/%s: fencing a stale writer needs userfaultfd, which only Linux on amd64 or arm64 "+
		"has: use another transport", runtime.GOOS, runtime.GOARCH)
}

// Open always fails on this system. Its error says what the transport needs.
func Open(Config) (*Provider, error) { return nil, unsupported() }

// Probe always fails on this system. Its error says what the transport needs.
func Probe() error { return unsupported() }
