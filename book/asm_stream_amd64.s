#include "go_asm.h"
#include "textflag.h"

// This file implements rollAES, which snapshot_stream_hash.go describes. X0 to X3 hold the four
// lanes, and X8 to X11 hold their initial values.

// func rollAES(h uint64, c *Command, events *Event, count int) uint64
TEXT ·rollAES(SB), NOSPLIT|NOFRAME, $0-40
	MOVQ    c+8(FP), R8
	MOVQ    events+16(FP), R9
	MOVQ    count+24(FP), CX
	VMOVDQU ·lanes(SB), X8
	VMOVDQU ·lanes+16(SB), X9
	VMOVDQU ·lanes+32(SB), X10
	VMOVDQU ·lanes+48(SB), X11

	// Hash the 23 fixed words of the command.
	VAESENC (R8), X8, X0
	VAESENC 16(R8), X9, X1
	VAESENC 32(R8), X10, X2
	VAESENC 48(R8), X11, X3
	VAESENC 64(R8), X0, X0
	VAESENC 80(R8), X1, X1
	VAESENC 96(R8), X2, X2
	VAESENC 112(R8), X3, X3
	VAESENC 128(R8), X0, X0
	VAESENC 144(R8), X1, X1
	VAESENC 160(R8), X2, X2
	VMOVQ   176(R8), X4
	VAESENC X4, X3, X3
	TESTQ   CX, CX
	JLE     join

event: // each pass hashes the 32 fixed words of one event
	VAESENC (R9), X0, X0
	VAESENC 16(R9), X1, X1
	VAESENC 32(R9), X2, X2
	VAESENC 48(R9), X3, X3
	VAESENC 64(R9), X0, X0
	VAESENC 80(R9), X1, X1
	VAESENC 96(R9), X2, X2
	VAESENC 112(R9), X3, X3
	VAESENC 128(R9), X0, X0
	VAESENC 144(R9), X1, X1
	VAESENC 160(R9), X2, X2
	VAESENC 176(R9), X3, X3
	VAESENC 192(R9), X0, X0
	VAESENC 208(R9), X1, X1
	VAESENC 224(R9), X2, X2
	VAESENC 240(R9), X3, X3
	ADDQ    $Event__size, R9
	DECQ    CX
	JNZ     event

join:
	VAESENC X2, X0, X0
	VAESENC X3, X1, X1
	VAESENC X1, X0, X0
	VAESENC X8, X0, X0
	VAESENC X9, X0, X0
	VMOVQ   X0, AX
	VPEXTRQ $1, X0, DX
	XORQ    h+0(FP), AX
	MOVQ    $0x589965cc75374cc3, R9 // state.K3
	XORQ    R9, DX
	MULQ    DX
	XORQ    DX, AX
	MOVQ    $0xe7037ed1a0b428db, R10 // state.K1
	ADDQ    R10, AX
	MOVQ    AX, ret+32(FP)
	RET
