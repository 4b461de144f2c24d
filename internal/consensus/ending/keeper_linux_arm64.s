#include "textflag.h"

// The scan of file descriptors stops after GAP closed descriptors in a row. The kernel closes any
// later ones.
#define GAP 64

// func keeper(parent uintptr) (pid uintptr)
TEXT ·keeper(SB), NOSPLIT, $0-16
	MOVD parent+0(FP), R19
	MOVD $0x500, R0 // CLONE_VM, CLONE_FILES, and no signal to the parent when it ends
	MOVD $0, R1
	MOVD $0, R2
	MOVD $0, R3
	MOVD $0, R4
	MOVD $220, R8   // clone
	SVC
	CBZ  R0, child
	MOVD R0, pid+8(FP)
	RET

child:
	MOVD $1, R0   // PR_SET_PDEATHSIG
	MOVD $18, R1  // SIGCONT
	MOVD $167, R8 // prctl
	SVC
	CBNZ R0, end

watch:
	MOVD $173, R8 // getppid
	SVC
	CMP  R19, R0
	BNE  died
	MOVD $·deathSignal(SB), R0
	MOVD $·signalInfo(SB), R1
	MOVD $0, R2
	MOVD $8, R3
	MOVD $137, R8 // rt_sigtimedwait
	SVC
	CMN  $4, R0 // EINTR: the watchdog was stopped and continued
	BEQ  watch
	TBNZ $63, R0, end
	MOVW 16(R1), R0 // the process id of the signal's sender
	CMP  R19, R0
	BNE  watch

died:
	MOVD $·grace(SB), R0
	MOVD $0, R1
	MOVD $101, R8 // nanosleep
	SVC
	MOVD $-1, R20 // R20 is the file descriptor being scanned

open:
	MOVD $GAP, R21

next:
	ADD  $1, R20
	MOVD R20, R0
	MOVD $1, R1  // F_GETFD
	MOVD $25, R8 // fcntl
	SVC
	CBZ  R0, open
	TBNZ $63, R0, closed
	MOVD R20, R0
	MOVD $·noAddress(SB), R1
	MOVD $16, R2
	MOVD $203, R8 // connect
	SVC
	JMP  open

closed:
	SUB  $1, R21
	CBNZ R21, next
	MOVD $0, R0
	MOVD $0xffffffff, R1
	MOVD $2, R2   // CLOSE_RANGE_UNSHARE
	MOVD $436, R8 // close_range
	SVC
	CBNZ R0, end
	MOVD R19, R0
	MOVD $0, R1
	MOVD $434, R8 // pidfd_open: returns descriptor 0, because no other file is open
	SVC
	CBNZ R0, stay
	MOVD $173, R8 // getppid
	SVC
	CMP  R19, R0
	BNE  stay // the parent has already ended

sleep:
	MOVD $·parentEnds(SB), R0
	MOVD $1, R1
	MOVD $0, R2
	MOVD $0, R3
	MOVD $0, R4
	MOVD $73, R8 // ppoll
	SVC
	CMN  $4, R0  // EINTR
	BEQ  sleep

stay:
	MOVD $·linger(SB), R0
	MOVD $0, R1
	MOVD $101, R8 // nanosleep
	SVC

end:
	MOVD $0, R0
	MOVD $94, R8 // exit_group
	SVC
	JMP  end
