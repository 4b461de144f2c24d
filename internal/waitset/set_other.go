//go:build !linux

package waitset

import (
	"errors"
	"time"
)

// Set cannot be opened on this system. set_linux.go describes the methods.
type Set struct{}

// Watch is a descriptor in a Set.
type Watch struct{}

// Open returns errors.ErrUnsupported.
func Open() (*Set, error) { return nil, errors.ErrUnsupported }

func (*Set) Close()                          {}
func (*Set) Add(int, func()) (*Watch, error) { return nil, errors.ErrUnsupported }
func (*Set) Begin()                          {}
func (*Set) Cork(bool)                       {}
func (*Set) Corked() bool                    { return false }
func (*Set) Yield()                          {}
func (*Set) Wake()                           {}
func (*Set) Wait(_, _ time.Duration)         {}
func (*Set) Absent() <-chan struct{}         { return nil }
func (*Watch) Await(Condition)               {}
func (*Watch) Remove()                       {}
