//go:build !linux

package testprogram

import "syscall"

// endsWithParent does nothing: this system has no signal for the death of a parent.
func endsWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{} }
