#include "textflag.h"

// func askValgrind(request *[6]uint64)
// The rotations and the exchange change nothing. Valgrind takes them for a client request.
TEXT ·askValgrind(SB), NOSPLIT, $0-8
	MOVQ  request+0(FP), AX
	XORL  DX, DX
	ROLQ  $3, DI
	ROLQ  $13, DI
	ROLQ  $61, DI
	ROLQ  $51, DI
	XCHGQ BX, BX
	RET
