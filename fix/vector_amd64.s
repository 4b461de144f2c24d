//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// edge has 32 bytes of ones and then 32 bytes of zeros. So a load from edge+32-n gives a mask that
// selects the first n bytes of a vector.
DATA  edge<>+0(SB)/8, $-1
DATA  edge<>+8(SB)/8, $-1
DATA  edge<>+16(SB)/8, $-1
DATA  edge<>+24(SB)/8, $-1
GLOBL edge<>(SB), RODATA|NOPTR, $64

DATA  ends<>+0(SB)/1, $const_soh
DATA  ends<>+1(SB)/1, $const_groupSeparator
GLOBL ends<>(SB), RODATA|NOPTR, $2

// func checkSumAVX2(b *byte, length int) uint8
TEXT ·checkSumAVX2(SB), NOSPLIT|NOFRAME, $0-17
	MOVQ b+0(FP), SI
	MOVQ length+8(FP), CX

	// Start the sum with the last length%32 bytes, which do not fill a whole vector.
	MOVL    CX, AX
	ANDL    $31, AX
	LEAQ    edge<>(SB), BX
	VMOVDQU (BX)(AX*1), Y0
	VPANDN  -32(SI)(CX*1), Y0, Y0
	SUBQ    AX, CX

vector:
	VPADDB -32(SI)(CX*1), Y0, Y0
	SUBQ   $32, CX
	JNZ    vector

	VEXTRACTI128 $1, Y0, X1
	VPADDB       X1, X0, X0
	VPSRLDQ      $8, X0, X1
	VPADDB       X1, X0, X0
	VPXOR        X1, X1, X1
	VPSADBW      X1, X0, X0
	VMOVD        X0, AX
	MOVB         AX, ret+16(FP)
	VZEROUPPER
	RET

// func matchAVX2(f *filled, pieces *piece, count, length int) bool
TEXT ·matchAVX2(SB), NOSPLIT|NOFRAME, $0-33
	MOVQ         f+0(FP), SI
	MOVQ         pieces+8(FP), DI
	MOVQ         count+16(FP), CX
	MOVQ         length+24(FP), R8
	VPBROADCASTB ends<>+1(SB), Y2
	XORL         AX, AX // AX is the offset in the frame

text:
	VMOVDQU   filled_frame(SI)(AX*1), Y0
	VPCMPEQB  piece_text(DI), Y0, Y0
	VPMOVMSKB Y0, DX
	NOTL      DX
	TESTL     piece_mask(DI), DX
	JNZ       differs
	MOVBLZX   piece_length(DI), DX
	ADDQ      DX, AX
	CMPQ      AX, R8
	JAE       differs
	MOVBLZX   piece_blank(DI), BX
	TESTL     BX, BX
	JZ        next
	MOVW      AX, filled_values(SI)(BX*4)

value:
	VPMINUB   filled_frame(SI)(AX*1), Y2, Y0
	VPCMPEQB  filled_frame(SI)(AX*1), Y0, Y0
	VPMOVMSKB Y0, DX
	ADDQ      $32, AX
	BSFL      DX, DX
	JZ        value
	LEAQ      -32(AX)(DX*1), AX
	CMPW      AX, filled_values(SI)(BX*4)
	JEQ       differs
	MOVW      AX, (filled_values+2)(SI)(BX*4)

next:
	ADDQ  $piece__size, DI
	DECQ  CX
	JNZ   text
	INCQ  AX
	CMPQ  AX, R8
	SETEQ ret+32(FP)
	VZEROUPPER
	RET

differs:
	MOVB $0, ret+32(FP)
	VZEROUPPER
	RET

// func restoreFieldAVX2(field *byte) int
TEXT ·restoreFieldAVX2(SB), NOSPLIT|NOFRAME, $0-16
	MOVQ         field+0(FP), SI
	VPBROADCASTB ends<>+0(SB), Y1
	VPBROADCASTB ends<>+1(SB), Y2
	XORL         CX, CX

vector:
	VMOVDQU   (SI)(CX*1), Y0
	VPCMPEQB  Y1, Y0, Y3
	VPCMPEQB  Y2, Y0, Y4 // -1 for each groupSeparator; adding it turns the separator into an SOH
	VPMOVMSKB Y3, AX
	BSFL      AX, AX
	JNZ       last
	VPADDB    Y4, Y0, Y0
	VMOVDQU   Y0, (SI)(CX*1)
	ADDQ      $32, CX
	JMP       vector

last:
	LEAQ    edge<>+32(SB), BX
	SUBQ    AX, BX
	VPAND   (BX), Y4, Y4
	VPADDB  Y4, Y0, Y0
	VMOVDQU Y0, (SI)(CX*1)
	ADDQ    AX, CX
	MOVQ    CX, ret+8(FP)
	VZEROUPPER
	RET
