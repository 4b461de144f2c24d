//go:build !purego

#include "go_asm.h"
#include "textflag.h"
#include "asm_stream_amd64.h"
#include "asm_plain_amd64.h"
#include "asm_enter_amd64.h"
#include "asm_cancel_amd64.h"
#include "asm_crossing_amd64.h"
#include "asm_reduce_amd64.h"

// What the code of plain commands keeps where. AX, CX and DX hold what is needed for a moment, as do Y0 to Y3; X15 and BP are not ours; the caller restores R14.
//
//	DI  the market         SI  the command           R8  its session
//	R10 the order          R11 its slot, and before that its name's hash
//	R12 the session's number, in the end what was done
//	R13 the session's number of the command (InSeq), on its way in then the quantity
//	R15 the link that leads to the order's chain, and then what each way says
//	Y4  zero               X5  all ones              X6  the order's kinds         Y7  the command's own id
//	Y11 the market's first counters                  R14 where orders lie

// func stepAVX(m *Market, c *Command, hash uint32) (did int)
TEXT ·stepAVX(SB), NOSPLIT|NOFRAME, $0-32
	MOVQ m+0(FP), DI
	MOVQ c+8(FP), SI
	PREFETCHT0 (4*Command__size)(SI) // commands mostly lie in a row
	PREFETCHT0 (4*Command__size+64)(SI)
	PREFETCHT0 (4*Command__size+128)(SI)
	MOVL hash+16(FP), AX
	TESTL AX, AX
	JNE  named
	NAME

named:
	MOVL    AX, R11
	CHAIN
	MOVQ    HEADS(DI), R15
	LEAQ    (R15)(DX*4), R15
	MOVQ    ORDERS(DI), R14
	MOVL    (R15), AX // the chain's first order comes while the hash is rolled
	SHLQ    $7, AX
	PREFETCHT0 order_name(R14)(AX*1)
	PREFETCHT0 (R14)(AX*1)

	LEAQ Market_behind(DI), BX
	CMPQ behind_command(BX), $0
	JEQ  rolled
	CMPB ·hasVAES(SB), $0
	JEQ  narrow
	TAKEIN32((Market_counters+counters_stream)(DI), TIME(DI), event32, join32)

rolled: // the collector misses no pointer: the caller has both commands
	MOVQ SI, behind_command(BX)
	MOVQ $1, behind_count(BX)

	// As begin has it.
	VMOVDQU FEED(DI), Y11 // and index, time, trades
	VPCMPEQQ X5, X5, X5
	VPSLLDQ $8, X5, X1
	VPSUBQ  Y1, Y11, Y11
	MOVQ    Command_Time(SI), AX
	CMPQ    AX, TIME(DI)
	JGT     later

begun: // NUMBERS stores the counters, or else noneAVX or perhapsAVX
	VPEXTRQ $1, X11, AX
	CMPQ    AX, Market_until(DI)
	JHI     no

	// The session expects the command.
	MOVWLZX Command_Session(SI), R12
	CMPQ    R12, (SESSIONS+8)(DI)
	JCC     no
	IMUL3Q  $Session__size, R12, R8
	ADDQ    SESSIONS(DI), R8
	MOVL    Command_Epoch(SI), AX
	CMPL    AX, Session_Epoch(R8)
	JNE     no
	CMPB    Session_Connected(R8), $0
	JEQ     no
	MOVQ    Command_InSeq(SI), R13
	CMPQ    R13, Session_NextIn(R8)
	JNE     no
	TESTQ   R13, R13
	JEQ     no

	VPXOR X4, X4, X4
	MOVQ  Command_Kind(SI), AX
	MOVQ  ·notOfEnter(SB), CX
	ANDQ  AX, CX
	CMPQ  CX, $const_plainEnter
	JNE   names
	JMP   enterAVX<>(SB)

names:
	ANDQ ·notOfAnyCancel(SB), AX
	CMPQ AX, $const_plainCancel
	JNE  reduces
	JMP  cancelAVX<>(SB)

reduces:
	CMPQ AX, $const_Reduce
	JNE  no
	CMPB Command_ClientID(SI), $0
	JNE  no
	JMP  cancelAVX<>(SB)

no:
	JMP noneAVX<>(SB)

later:
	VPBROADCASTQ Command_Time(SI), Y1
	VPBLENDD     $0x30, Y1, Y11, Y11
	JMP          begun

narrow:
	TAKEIN((Market_counters+counters_stream)(DI), TIME(DI), event, join)
	JMP rolled

	LONGHASH

// func foreseeNamedAVX(m *Market, commands []Command)
TEXT ·foreseeNamedAVX(SB), NOSPLIT|NOFRAME, $0-32
	MOVQ m+0(FP), DI
	MOVQ commands_base+8(FP), SI
	MOVQ commands_len+16(FP), BX
	LEAQ Market_ahead(DI), R13
	MOVQ HEADS(DI), R8
	MOVQ ORDERS(DI), R9

next:
	NAME
	MOVL    AX, ahead_hash(R13)
	CHAIN
	MOVL    (R8)(DX*4), AX
	CMPB    Command_Kind(SI), $const_Enter
	CMOVLEQ FREE(DI), AX
	SHLQ    $7, AX
	PREFETCHT0 (R9)(AX*1)
	PREFETCHT0 64(R9)(AX*1)
	ADDQ    $ahead__size, R13
	ADDQ    $Command__size, SI
	DECQ    BX
	JNE     next
	RET

	LONGHASH

// func catchUpAVX(m *Market)
TEXT ·catchUpAVX(SB), NOSPLIT|NOFRAME, $0-8
	MOVQ m+0(FP), DI
	LEAQ Market_behind(DI), BX
	CMPB ·hasVAES(SB), $0
	JEQ  narrow
	TAKEIN32((Market_counters+counters_stream)(DI), TIME(DI), event32, join32)
	MOVQ $0, behind_command(BX)
	VZEROUPPER
	RET

narrow:
	TAKEIN((Market_counters+counters_stream)(DI), TIME(DI), event, join)
	MOVQ $0, behind_command(BX)
	RET

// noneAVX ends a command that is not a plain one, perhapsAVX one of which others have to find that out.
TEXT noneAVX<>(SB), NOSPLIT|NOFRAME, $0-32
	VMOVDQU Y11, FEED(DI)
	VZEROUPPER
	MOVQ $0, did+24(FP)
	RET

TEXT perhapsAVX<>(SB), NOSPLIT|NOFRAME, $0-32
	VMOVDQU Y11, FEED(DI)
	VZEROUPPER
	MOVQ $const_perhaps, did+24(FP)
	RET

// func cpuid(leaf, part uint32) (a, b, c, d uint32)
TEXT ·cpuid(SB), NOSPLIT|NOFRAME, $0-24
	MOVL leaf+0(FP), AX
	MOVL part+4(FP), CX
	CPUID
	MOVL AX, a+8(FP)
	MOVL BX, b+12(FP)
	MOVL CX, c+16(FP)
	MOVL DX, d+20(FP)
	RET
