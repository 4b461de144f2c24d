#include "textflag.h"

// func keeper(parent uintptr, until *unix.PollFd) (pid uintptr)
TEXT ·keeper(SB), NOSPLIT, $0-24
	MOVQ parent+0(FP), R12
	MOVQ until+8(FP), R13
	MOVQ $0x100, DI // CLONE_VM, and no signal to the parent when it ends
	XORL SI, SI
	XORL DX, DX
	XORL R10, R10
	XORL R8, R8
	MOVQ $56, AX // clone
	SYSCALL
	TESTQ AX, AX
	JEQ  child
	MOVQ AX, pid+16(FP)
	RET

child:
	XORL DI, DI
	MOVL $0xffffffff, SI
	XORL DX, DX
	MOVQ $436, AX // close_range
	SYSCALL
	TESTQ AX, AX
	JNE  end
	MOVQ R12, DI
	XORL SI, SI
	MOVQ $434, AX // pidfd_open: gives 0, since nothing else is open
	SYSCALL
	TESTQ AX, AX
	JNE  end
	MOVQ $110, AX // getppid
	SYSCALL
	CMPQ AX, R12
	JNE  end      // the parent ended before

sleep:
	MOVQ R13, DI
	MOVQ $1, SI
	XORL DX, DX
	XORL R10, R10
	XORL R8, R8
	MOVQ $271, AX // ppoll
	SYSCALL
	CMPQ AX, $-4 // EINTR: it was stopped and continued
	JEQ  sleep
	LEAQ ·linger(SB), DI
	XORL SI, SI
	MOVQ $35, AX // nanosleep
	SYSCALL

end:
	XORL DI, DI
	MOVQ $231, AX // exit_group
	SYSCALL
	JMP  end
