//go:build !(verbs && linux && cgo)

package verbs

import (
	"errors"

	"exchange/rdmaio"
)

// Provider is a placeholder, because this build does not include the verbs transport.
type Provider struct{ rdmaio.Provider }

var errUnsupported = errors.New("verbs: built without tag verbs: libibverbs is not linked in: " +
	"build on Linux with `go build -tags verbs` and cgo, with libibverbs-dev (rdma-core) installed, " +
	"or use another transport")

// Open always fails in this build. Its error says how to build the transport.
func Open(Config) (*Provider, error) { return nil, errUnsupported }

// Probe always fails in this build. Its error says how to build the transport.
func Probe() error { return errUnsupported }
