#include "textflag.h"

// func Two(a, b unsafe.Pointer)
TEXT ·Two(SB), NOSPLIT|NOFRAME, $0-16
	MOVD a+0(FP), R0
	MOVD b+8(FP), R1
	PRFM (R0), PLDL1KEEP
	PRFM (R1), PLDL1KEEP
	RET

// func twoLines(from uintptr)
TEXT ·twoLines(SB), NOSPLIT|NOFRAME, $0-8
	MOVD from+0(FP), R0
	PRFM (R0), PLDL1KEEP
	PRFM 64(R0), PLDL1KEEP
	RET

// func fiveLines(from uintptr)
TEXT ·fiveLines(SB), NOSPLIT|NOFRAME, $0-8
	MOVD from+0(FP), R0
	PRFM (R0), PLDL1KEEP
	PRFM 64(R0), PLDL1KEEP
	PRFM 128(R0), PLDL1KEEP
	PRFM 192(R0), PLDL1KEEP
	PRFM 256(R0), PLDL1KEEP
	RET
