#include "textflag.h"

// func Two(a, b unsafe.Pointer)
TEXT ·Two(SB), NOSPLIT|NOFRAME, $0-16
	MOVQ a+0(FP), AX
	MOVQ b+8(FP), CX
	PREFETCHT0 (AX)
	PREFETCHT0 (CX)
	RET

// func twoLines(from uintptr)
TEXT ·twoLines(SB), NOSPLIT|NOFRAME, $0-8
	MOVQ from+0(FP), AX
	PREFETCHT0 (AX)
	PREFETCHT0 64(AX)
	RET

// func fiveLines(from uintptr)
TEXT ·fiveLines(SB), NOSPLIT|NOFRAME, $0-8
	MOVQ from+0(FP), AX
	PREFETCHT0 (AX)
	PREFETCHT0 64(AX)
	PREFETCHT0 128(AX)
	PREFETCHT0 192(AX)
	PREFETCHT0 256(AX)
	RET
