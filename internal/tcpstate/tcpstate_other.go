//go:build !linux

package tcpstate

// OfDescriptor returns the zero State, because only Linux is asked.
func OfDescriptor(int) State { return State{} }
