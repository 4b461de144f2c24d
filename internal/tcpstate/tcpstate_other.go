//go:build !linux

package tcpstate

// OfDescriptor returns the zero State, because only Linux is asked.
func OfDescriptor(int) State { return State{} }

// Unacknowledged reports false, because only Linux says what the peer has acknowledged.
func Unacknowledged(int) bool { return false }
