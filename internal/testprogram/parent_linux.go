package testprogram

import "syscall"

// endsWithParent has the kernel send SIGTERM when the thread ends that has started the process. So
// a test that uses Command must not let a goroutine end while it is locked to its thread.
func endsWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM} }
