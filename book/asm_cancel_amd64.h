// Of asm_plain_amd64.s: plain cancels, and how they and plain reductions find their order.

// cancelAVX is what cancelPlain does, as far as stepAVX does it: it comes from there. BX is the order's level, R9 the link that leads
// to it in its chain, R15 what it has open. Where a level goes R9 is its ladder in the end, R8 its key and R15 its leaf.
TEXT cancelAVX<>(SB), NOSPLIT|NOFRAME, $0-32
	CMPB    Command_OrigID(SI), $const_NumberedID
	JLS     no
	VMOVDQU Command_OrigID(SI), Y0

	// The order, by its name.
	MOVL    R11, AX
	MOVQ    R15, R9
	MOVQ    (Command_OrigID+32)(SI), R15

walk:
	MOVL   (R9), R11
	TESTL  R11, R11
	JEQ    unknown
	MOVQ   R11, R10
	SHLQ   $7, R10
	ADDQ   R14, R10
	CMPL   AX, order_hash(R10)
	JNE    next
	VPXOR  order_name(R10), Y0, Y1
	VPTEST Y1, Y1
	JNE    next
	CMPQ   R15, (order_name+32)(R10)
	JNE    next
	MOVQ   order_session(R10), CX // and instrument, side, typ, tif, marks
	CMPW   R12, CX
	JNE    next
	VMOVQ CX, X6
	SHRQ  $56, CX
	JNE   no // what has no marks is in the book: what waits elsewhere has some
	MOVQ  OWNERS(DI), AX // the next order will have its slot
	PREFETCHT0 (AX)(R11*2)
	MOVL  order_level(R10), BX
	SHLQ  $6, BX
	ADDQ  LEVELS(DI), BX
	PREFETCHT0 (BX)
	CMPQ  Command_NextIn(SI), $0
	JNE   no // the order's number is said too
	MOVWLZX Command_Instrument(SI), AX
	TESTL AX, AX
	JNE   instrument

same:
	CMPB  Command_Kind(SI), $const_Reduce
	JEQ   reduces
	IMUL3Q $(2*family__size), R12, R15
	ADDQ  RECENT(DI), R15
	ADDQ  $family__size, R15
	NOTE(R15)

	// What the request's id leads to, and what the order has come to.
	LEAD
	MOVL  order_number(R10), CX
	ANDL  $const_lastNumber, CX
	MOVL  CX, lead_order(DX)(AX*8)
	JEQ   unnumbered
	ENDS
	VPBLENDD $0xcf, order_price(R10), Y4, Y0
	VMOVDQU Y0, outcome_price(AX) // and id, stop, notional
	VPBLENDD $0xf3, order_qty(R10), Y4, Y0
	VMOVDQU Y0, outcome_qty(AX) // and open, details, why, number, kinds

unnumbered:

	// Out of its level.
	MOVL    order_prev(R10), AX
	MOVL    order_next(R10), CX
	VMOVD   CX, X0
	VPINSRD $1, AX, X0, X0
	VPBROADCASTQ X0, Y0
	MOVQ    AX, R15
	SHLQ    $7, R15
	MOVL    CX, order_next(R14)(R15*1)
	SHLQ    $7, CX
	MOVL    AX, order_prev(R14)(CX*1)
	VMOVD   R11, X1
	VPBROADCASTD X1, Y1
	VMOVDQU level_count(BX), Y2 // and tail, seen, lastSeen, head
	VPCMPEQD Y2, Y1, Y1
	VPAND   ·levelEnds(SB), Y1, Y1
	VPBLENDVB Y1, Y0, Y2, Y9
	VPSRLQ  $63, X5, X1 // of count and seen
	VPSUBD  Y1, Y9, Y9
	VMOVDQU Y9, level_count(BX)
	MOVL    order_open(R10), R15

	// The event. Its first four words: of the order's kinds, and of the command.
	MOVQ    EVENT(DI), DX
	VINSERTI128 $1, Command_RefMsgType(SI), Y6, Y0 // and Epoch, InSeq
	VPSHUFB ·headOfOrder(SB), Y0, Y0
	VPOR    ·cancelledHead(SB), Y0, Y0
	VMOVDQU ·sessionDown(SB), Y3
	NUMBERS
	LESS(R15, X0)
	MOVL    order_qty(R10), AX
	VPSLLDQ $8, X1, X2
	VMOVQ   AX, X3
	VINSERTI128 $1, X3, Y2, Y2
	VMOVDQU Y2, Event_Match(DX) // and Price, Qty, LastPrice
	SUBQ    R15, AX
	VMOVQ   AX, X2
	VPSLLDQ $8, X2, X2
	VINSERTI128 $1, X2, Y4, Y2
	VMOVDQU Y2, Event_LastQty(DX) // and StopPrice, Shown, Cum
	VEXTRACTI128 $1, Y1, X1
	VPBLENDD $0x03, X4, X1, X1
	VINSERTI128 $1, X7, Y1, Y1
	VMOVDQU Y1, Event_Leaves(DX) // and Notional, ClientID
	VMOVDQU (Command_ClientID+16)(SI), Y2
	VMOVDQU Y2, (Event_ClientID+16)(DX)
	VMOVDQU (Command_ClientID+48)(SI), Y2
	VMOVDQU Y2, (Event_ClientID+48)(DX)

	// Out of its chain; its slot is free.
	MOVL order_sameChain(R10), AX
	MOVL AX, (R9)
	VMOVDQU TALLY(DI), Y0
	VEXTRACTI128 $1, Y0, X1
	VMOVQ   X1, CX
	VPEXTRD $2, X1, order_next(R10)
	VPERMQ  $0xc3, Y5, Y1
	VPADDQ  Y1, Y0, Y0
	VMOVQ   R11, X1
	VPBROADCASTQ X1, Y1
	VPBLENDD $0xc0, Y1, Y0, Y0
	VMOVDQU Y0, TALLY(DI)
	MOVL $const_done, R12
	VMOVD X9, AX
	TESTL AX, AX
	JNE  stays

	// The level was its last: out of the ladder R9, under the key R8, if it is loose or another is in its leaf R15.
	MOVWLZX order_instrument(R10), AX
	IMUL3Q  $instrumentBook__size, AX, AX
	ADDQ    BOOKS(DI), AX
	MOVBLZX level_ladder(BX), R13 // the side
	LEAQ    (R13)(R13*4), DX
	LEAQ    instrumentBook_ladders(AX)(DX*8), R9
	MOVL    order_level(R10), AX
	CMPL    AX, (LOOSE+looseLevel_level)(DI)
	JNE     inTree
	MOVL    $0, (LOOSE+looseLevel_level)(DI)
	JMP     unlink

inTree:
	LEAQ    -1(R13), R8
	XORQ    level_price(BX), R8
	BTCQ    $63, R8
	MOVL    ladder_root(R9), AX
	MOVL    ladder_shift(R9), R13

under:
	IMUL3Q $node__size, AX, R15
	ADDQ   NODES(DI), R15
	SHRXQ  R13, R8, DX
	ANDL   $const_digitMask, DX
	MOVL   node_child(R15)(DX*4), AX
	SUBL   $const_digitBits, R13
	JCC    under
	MOVQ   node_present(R15), R13
	BTRQ   DX, R13
	TESTQ  R13, R13
	JEQ    lastOfLeaf
	MOVQ   R13, node_present(R15)
	MOVL   $0, node_child(R15)(DX*4)

unlink:
	MOVL   level_better(BX), DX
	MOVL   level_worse(BX), R13
	TESTL  DX, DX
	JEQ    wasBest
	MOVQ   DX, R15
	SHLQ   $6, R15
	ADDQ   LEVELS(DI), R15
	MOVL   R13, level_worse(R15)

worse:
	TESTL R13, R13
	JEQ   freed
	SHLQ  $6, R13
	ADDQ  LEVELS(DI), R13
	MOVL  DX, level_better(R13)

freed:
	MOVL NOLEVELS(DI), DX
	MOVL DX, level_worse(BX)
	MOVL AX, NOLEVELS(DI)

stays:
	MOVL CHAINS(DI), AX
	CMPL AX, $const_fewestChains
	JLS  out
	SHRL $const_joinShift, AX
	CMPQ CX, AX
	JCC  out
	ORL  $const_chainsLeft, R12
	JMP  out

wasBest:
	MOVL  R13, ladder_best(R9)
	XORL  R15, R15
	TESTL R13, R13
	JEQ   reach
	MOVQ  R13, R15
	SHLQ  $6, R15
	ADDQ  LEVELS(DI), R15
	MOVQ  level_price(R15), R15
	MOVBLZX level_ladder(BX), R8
	DECQ  R8
	XORQ  R8, R15
	BTCQ  $63, R15
	NOTQ  R15

reach:
	MOVQ R15, ladder_reach(R9)
	JMP  worse

lastOfLeaf:
	ORL $const_levelLeft, R12
	JMP stays

next:
	LEAQ order_sameChain(R10), R9
	JMP  walk

unknown: // HASH is wrong for some ids of more than two words: Go looks again
	ORQ (Command_OrigID+16)(SI), R15
	ORQ (Command_OrigID+24)(SI), R15
	JNE perhaps
	JMP no

instrument: // and side
	CMPW AX, order_instrument(R10)
	JNE  no
	MOVBLZX Command_Side(SI), AX
	CMPB AX, order_side(R10)
	JNE  no
	JMP  same

reduces:
	JMP reduceAVX<>(SB)

	NEIGHBOUR(R15)

perhaps:
	JMP perhapsAVX<>(SB)

no:
	JMP noneAVX<>(SB)

out:
	OUT(whole)
