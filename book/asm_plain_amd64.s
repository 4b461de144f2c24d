//go:build !purego

#include "go_asm.h"
#include "textflag.h"
#include "asm_stream_amd64.h"
#include "asm_plain_amd64.h"
#include "asm_enter_amd64.h"
#include "asm_cancel_amd64.h"
#include "asm_crossing_amd64.h"
#include "asm_reduce_amd64.h"

// What the code of plain commands keeps where. AX, CX and DX hold what is needed for a moment, as do Y0 to Y3; X15, R14 and BP are not ours.
//
//	DI  the market         SI  the command           R8  its session
//	R10 the order          R11 its slot, and before that its name's hash
//	R12 the session's number, in the end what was done
//	R13 the session's number of the command (InSeq), on its way in then the quantity
//	R15 the link that leads to the order's chain, and then what each way says
//	Y4  zero               X5  all ones              X6  the order's kinds         Y7  the command's own id
//	Y11 the market's first counters                  X14 where orders lie

// func stepAVX(m *Market, c *Command, e *Event, room, hash uint32) (did int)
TEXT ·stepAVX(SB), NOSPLIT|NOFRAME, $0-40
	MOVQ m+0(FP), DI
	MOVQ c+8(FP), SI
	MOVL hash+28(FP), AX
	TESTL AX, AX
	JEQ  unknown
	MOVL AX, R11 // what NAME leaves
	CHAIN
	MOVQ HEADS(DI), R9
	LEAQ (R9)(DX*4), R15
	VMOVQ ORDERS(DI), X14
	MOVWLZX Command_Session(SI), R12

named:
	LEAQ Market_behind(DI), BX // meanwhile what was asked for comes
	CMPQ behind_command(BX), $0
	JEQ  rolled
	CMPB ·hasVAES(SB), $0
	JEQ  narrow
	TAKEIN32((Market_counters+counters_stream)(DI), TIME(DI), event32, join32)
	JMP  taken

narrow:
	TAKEIN((Market_counters+counters_stream)(DI), TIME(DI), event, join)

taken: // the collector misses no pointer: what is gone from here ApplyAll's caller has
	MOVQ $0, behind_command(BX)

rolled: // as begin has it
	VMOVDQU FEED(DI), Y11 // and index, time, trades
	VPCMPEQQ X5, X5, X5
	VPSLLDQ $8, X5, X1
	VPSUBQ  Y1, Y11, Y11
	MOVQ    Command_Time(SI), AX
	CMPQ    AX, TIME(DI)
	JGT     later

begun:
	VMOVDQU Y11, FEED(DI)
	VPEXTRQ $1, X11, AX
	CMPQ AX, Market_until(DI)
	JLS  plain
	JMP  noneAVX<>(SB)

later:
	VPBROADCASTQ Command_Time(SI), Y1
	VPBLENDD     $0x30, Y1, Y11, Y11
	JMP          begun

plain:
	JMP namedAVX<>(SB)

unknown:
	NAME(oneword)
	JMP named

// func foreseeNamedAVX(m *Market, commands []Command)
TEXT ·foreseeNamedAVX(SB), NOSPLIT|NOFRAME, $0-32
	MOVQ m+0(FP), DI
	MOVQ commands_base+8(FP), SI
	MOVQ commands_len+16(FP), BX
	LEAQ Market_ahead(DI), R13

next:
	NAME(oneword)
	MOVL R11, ahead_hash(R13)
	ADDQ $ahead__size, R13
	ADDQ $Command__size, SI
	DECQ BX
	JNE  next
	RET

// namedAVX is stepAVX behind NAME, with the market's first counters in Y11.
TEXT namedAVX<>(SB), NOSPLIT|NOFRAME, $0-40
	CMPQ    R12, (SESSIONS+8)(DI)
	JCC     no
	IMUL3Q  $Session__size, R12, R8
	ADDQ    SESSIONS(DI), R8
	MOVQ    Command_RefMsgType(SI), R10
	MOVQ    R10, AX
	SHRQ    $32, AX
	CMPL    AX, Session_Epoch(R8)
	JNE     no
	CMPB    Session_Connected(R8), $0
	JEQ     no
	MOVQ    Command_InSeq(SI), R13
	CMPQ    R13, Session_NextIn(R8)
	JNE     no
	TESTQ   R13, R13
	JEQ     no
	VPXOR   X4, X4, X4
	VPCMPEQQ X5, X5, X5
	MOVQ    Command_Kind(SI), AX
	MOVQ    $~const_plainKinds, CX
	ANDQ    AX, CX
	CMPQ    CX, $const_plainEnter
	JEQ     enter
	MOVQ    $~const_anyTerms, CX
	ANDQ    AX, CX
	CMPQ    CX, $const_plainCancel
	JEQ     names
	CMPQ    CX, $const_Reduce
	JNE     no
	CMPB    Command_ClientID(SI), $0
	JNE     no

names:
	JMP cancelAVX<>(SB)

enter:
	JMP enterAVX<>(SB)

no:
	JMP noneAVX<>(SB)

// noneAVX ends a command that is not a plain one, perhapsAVX one of which others have to find that out.
TEXT noneAVX<>(SB), NOSPLIT|NOFRAME, $0-40
	VZEROUPPER
	MOVQ $0, did+32(FP)
	RET

TEXT perhapsAVX<>(SB), NOSPLIT|NOFRAME, $0-40
	VZEROUPPER
	MOVQ $const_perhaps, did+32(FP)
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
