//go:build !linux

package thread

import "errors"

// Awake keeps the host's processors awake on Linux. On this system it does nothing.
type Awake struct{}

// Open returns errors.ErrUnsupported on this system.
func (*Awake) Open() error { return errors.ErrUnsupported }

// Keep does nothing on this system.
func (*Awake) Keep(bool) {}

// Close does nothing on this system.
func (*Awake) Close() {}
