#include "textflag.h"

// func keeper(parent uintptr, until *unix.PollFd) (pid uintptr)
TEXT ·keeper(SB), NOSPLIT, $0-24
	MOVD parent+0(FP), R19
	MOVD until+8(FP), R20
	MOVD $0x100, R0 // CLONE_VM, and no signal to the parent when it ends
	MOVD $0, R1
	MOVD $0, R2
	MOVD $0, R3
	MOVD $0, R4
	MOVD $220, R8   // clone
	SVC
	CBZ  R0, child
	MOVD R0, pid+16(FP)
	RET

child:
	MOVD $0, R0
	MOVD $0xffffffff, R1
	MOVD $0, R2
	MOVD $436, R8 // close_range
	SVC
	CBNZ R0, end
	MOVD R19, R0
	MOVD $0, R1
	MOVD $434, R8 // pidfd_open: gives 0, since nothing else is open
	SVC
	CBNZ R0, end
	MOVD $173, R8 // getppid
	SVC
	CMP  R19, R0
	BNE  end      // the parent ended before

sleep:
	MOVD R20, R0
	MOVD $1, R1
	MOVD $0, R2
	MOVD $0, R3
	MOVD $0, R4
	MOVD $73, R8 // ppoll
	SVC
	CMN  $4, R0  // EINTR: it was stopped and continued
	BEQ  sleep
	MOVD $·linger(SB), R0
	MOVD $0, R1
	MOVD $101, R8 // nanosleep
	SVC

end:
	MOVD $0, R0
	MOVD $94, R8 // exit_group
	SVC
	JMP  end
