package replicated

import "syscall"

func init() { endsWithParent = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
