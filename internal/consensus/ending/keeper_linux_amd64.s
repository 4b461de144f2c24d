#include "textflag.h"

// The scan of file descriptors stops after GAP closed descriptors in a row. The kernel closes any
// later ones.
#define GAP 64

// func keeper(parent uintptr) (pid uintptr)
TEXT ·keeper(SB), NOSPLIT, $0-16
	MOVQ parent+0(FP), R12
	MOVQ $0x500, DI // CLONE_VM, CLONE_FILES, and no signal to the parent when it ends
	XORL SI, SI
	XORL DX, DX
	XORL R10, R10
	XORL R8, R8
	MOVQ $56, AX // clone
	SYSCALL
	TESTQ AX, AX
	JEQ  child
	MOVQ AX, pid+8(FP)
	RET

child:
	MOVQ $1, DI   // PR_SET_PDEATHSIG
	MOVQ $18, SI  // SIGCONT
	MOVQ $157, AX // prctl
	SYSCALL
	TESTQ AX, AX
	JNE  end

watch:
	MOVQ $110, AX // getppid
	SYSCALL
	CMPQ AX, R12
	JNE  died
	LEAQ ·deathSignal(SB), DI
	LEAQ ·signalInfo(SB), SI
	XORL DX, DX
	MOVQ $8, R10
	MOVQ $128, AX // rt_sigtimedwait
	SYSCALL
	CMPQ AX, $-4 // EINTR: the watchdog was stopped and continued
	JEQ  watch
	TESTQ AX, AX
	JLT  end
	CMPL R12, 16(SI) // is the signal's sender the parent?
	JNE  watch

died:
	LEAQ ·grace(SB), DI
	XORL SI, SI
	MOVQ $35, AX // nanosleep
	SYSCALL
	MOVQ $-1, DI // DI is the file descriptor being scanned

open:
	MOVQ $GAP, R13

next:
	INCQ DI
	MOVQ $1, SI  // F_GETFD
	MOVQ $72, AX // fcntl
	SYSCALL
	TESTQ AX, AX
	JEQ  open
	JLT  closed
	LEAQ ·noAddress(SB), SI
	MOVQ $16, DX
	MOVQ $42, AX // connect
	SYSCALL
	JMP  open

closed:
	DECQ R13
	JNE  next
	XORL DI, DI
	MOVL $0xffffffff, SI
	MOVQ $2, DX   // CLOSE_RANGE_UNSHARE
	MOVQ $436, AX // close_range
	SYSCALL
	TESTQ AX, AX
	JNE  end
	MOVQ R12, DI
	XORL SI, SI
	MOVQ $434, AX // pidfd_open: returns descriptor 0, because no other file is open
	SYSCALL
	TESTQ AX, AX
	JNE  stay
	MOVQ $110, AX // getppid
	SYSCALL
	CMPQ AX, R12
	JNE  stay // the parent has already ended

sleep:
	LEAQ ·parentEnds(SB), DI
	MOVQ $1, SI
	XORL DX, DX
	XORL R10, R10
	XORL R8, R8
	MOVQ $271, AX // ppoll
	SYSCALL
	CMPQ AX, $-4 // EINTR
	JEQ  sleep

stay:
	LEAQ ·linger(SB), DI
	XORL SI, SI
	MOVQ $35, AX // nanosleep
	SYSCALL

end:
	XORL DI, DI
	MOVQ $231, AX // exit_group
	SYSCALL
	JMP  end
