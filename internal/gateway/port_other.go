//go:build !linux

package gateway

import "net"

// gate does nothing on systems other than Linux. There, a replica that is not serving accepts
// connections and closes them at once.
type gate struct{}

func gateOf(net.Listener) gate { return gate{} }
func (gate) open() error       { return nil }
func (gate) refuse() error     { return nil }
