package localcluster

import "syscall"

// continueAtParentsDeath has the kernel continue a paused replica when its parent dies. Otherwise
// the replica would never see that its leash has closed.
func continueAtParentsDeath(a *syscall.SysProcAttr) { a.Pdeathsig = syscall.SIGCONT }
