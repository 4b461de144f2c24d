//go:build !linux

package localcluster

import "syscall"

// continueAtParentsDeath does nothing: this system has no signal for the death of a parent.
func continueAtParentsDeath(*syscall.SysProcAttr) {}
