// Of asm_plain_amd64.s: where what it needs of a market lies, and what it does more than once.

#define EVENT     (Market_behind+behind_first)
#define SESSIONS  Market_sessions
#define BOOKS     Market_books
#define RECENT    (Market_ids+identities_recent)
#define BLOCKS    (Market_ids+identities_blocks)
#define BEGUN     (Market_ids+identities_used)
#define BEHIND    (Market_ids+identities_behind)
#define FAMILIES  (Market_ids+identities_chains)
#define IDS       (Market_ids+identities_count)
#define LEADS     (Market_ids+identities_leads)
#define OUTCOMES  (Market_outcomes+outcomes_count)
#define ENDED     (Market_outcomes+outcomes_list)
#define ORDERS    (Market_pool+orderPool_orders)
#define OWNERS    (Market_pool+orderPool_owners)
#define FREE      (Market_pool+orderPool_free)
#define HEADS     (Market_pool+orderPool_byName+chains_heads)
#define CHAINS    (Market_pool+orderPool_byName+chains_count)
#define LEVELS    (Market_levels+levelPool_levels)
#define NOLEVELS  (Market_levels+levelPool_free)
#define NODES     (Market_nodes+nodePool_nodes)
#define LOOSE     (Market_nodes+nodePool_loose)
#define FEED      (Market_counters+counters_feed)
#define TALLY     (Market_counters+counters_resting-8) // nothing, and how many rest, how many slots are used, which is free
#define TIME      (Market_counters+counters_time)
#define MATCH     (Market_counters+counters_match)

// AT is chains.at of the hash in AX, to DX; CHAIN that of the orders' chains. CX is lost.
#define AT(chains) \
	MOVL    (chains+chains_mask)(DI), CX       \
	LEAL    1(CX)(CX*1), DX                    \
	ANDL    AX, DX                             \
	ANDL    AX, CX                             \
	CMPL    DX, (chains+chains_count)(DI)      \
	CMOVLCC CX, DX
#define CHAIN AT(Market_pool+orderPool_byName)

// HASH is chainHash of the id at R10, if it has up to four words, none of them empty, for the session in AX, to AX. CX, DX and R10 are lost. A function
// that has it has LONGHASH too.
#define HASH \
	IMULQ   ·wordK4(SB), AX                    \
	XORQ    ·wordK1(SB), AX                    \
	MOVQ    (R10), CX                          \
	MOVQ    8(R10), DX                         \
	TESTQ   DX, DX                             \
	JEQ     oneword                            \
	XORQ    CX, AX                             \
	MOVQ    DX, CX                             \
	CMPQ    16(R10), $0                        \
	JNE     long                               \
oneword:                                   \
	LZCNTQ  CX, DX                             \
	ANDL    $56, DX                            \
	SHLXQ   DX, CX, CX                         \
	MOVQ    CX, DX                             \
	SHRQ    $56, CX                            \
	SHLQ    $8, DX                             \
	XORQ    ·wordK0(SB), DX                    \
	MULQ    DX                                 \
	XORQ    DX, AX                             \
	ADDL    CX, AX                             \
hashed:

// LONGHASH is where HASH goes with an id of three words or four, of which the second is in CX.
#define LONGHASH \
long:                                      \
	XCHGQ   AX, CX                             \
	XORQ    ·wordK2(SB), AX                    \
	MULQ    ·wordK5(SB)                        \
	XORQ    DX, AX                             \ // the rest, as longHash has it
	MOVQ    24(R10), DX                        \
	MOVQ    16(R10), R10                       \
	TESTQ   DX, DX                             \
	JEQ     lastword                           \
	XORQ    R10, AX                            \
	MOVQ    DX, R10                            \
	MULQ    ·wordK3(SB)                        \
	XORQ    DX, AX                             \
lastword:                                  \
	LZCNTQ  R10, DX                            \
	ANDL    $56, DX                            \
	SHLXQ   DX, R10, R10                       \
	MOVQ    R10, DX                            \
	SHRQ    $56, R10                           \
	SHLQ    $8, DX                             \
	XORQ    DX, AX                             \
	XORQ    ·wordK0(SB), AX                    \
	MULQ    CX                                 \
	XORQ    DX, AX                             \
	ADDL    R10, AX                            \
	JMP     hashed

// NAME is HASH of the id that names the command's order.
#define NAME \
	LEAQ    Command_OrigID(SI), R10            \
	LEAQ    Command_ClientID(SI), DX           \
	CMPB    Command_Kind(SI), $const_Enter     \
	CMOVQEQ DX, R10                            \
	MOVWLZX Command_Session(SI), AX            \
	HASH

// NOTE is identities.note for the command's own id, as that of a request; at r is what is known of the id before. It leaves the block in DX, the member in CX and the
// id's first four words in Y7. AX and Y1 are lost. The member is counted modulo 64: the second half's first, 60, is 64, that is 0. No empty id and no number is of a
// family that is known. A function that has it has NEIGHBOUR too.
#define NOTE(r) \
	VMOVDQU Command_ClientID(SI), Y7           \
	VPXOR   family_words(r), Y7, Y1            \
	VPTEST  family_mask(r), Y1                 \
	JNE     neighbour                          \
member:                                    \
	CMPQ    (Command_ClientID+32)(SI), $0      \
	JNE     perhaps                            \
	MOVBLZX family_digits(r), AX               \
	MOVWLZX Command_ClientID(SI)(AX*1), CX     \
	SUBL    $0x3030, CX                        \
	LEAL    0x0606(CX), AX                     \
	ORL     CX, AX                             \
	TESTL   $~0x0f0f, AX                       \ // both are 0 to 9
	JNE     perhaps                            \
	IMUL3L  $0x0a01, CX, CX                    \ // their number is in the second byte
	MOVBLZX CH, CX                             \
	LEAL    4(CX), AX                          \
	SHRL    $6, AX                             \
	LEAL    (CX)(AX*4), CX                     \
	MOVL    family_blocks(r)(AX*4), DX         \
	SHLL    $5, DX                             \ // nowhere carries
	JCS     begins                             \
	ADDQ    BLOCKS(DI), DX                     \
	MOVQ    idBlock_seen(DX), AX               \
	BTSQ    CX, AX                             \
	JCS     perhaps                            \
	MOVQ    AX, idBlock_seen(DX)

// NEIGHBOUR is where NOTE goes with an id of another family than that at r. If only the last byte differs, r becomes that family. And of the half AX, whose block is not
// known, it makes one as identities.begin does, if its chain is empty and none is to be split.
#define NEIGHBOUR(r) \
neighbour:                                 \
	VPTEST  family_kin(r), Y1                  \
	JNE     perhaps                            \
	VPAND   family_mask(r), Y7, Y1             \
	VMOVDQU Y1, family_words(r)                \
	MOVBLZX family_digits(r), AX               \
	MOVBLZX (Command_ClientID-1)(SI)(AX*1), AX \
	MOVL    family_hi(r), CX                   \
	ANDL    $-(1<<const_lastBits), CX          \
	LEAL    (CX)(AX*2), CX                     \
	MOVL    CX, family_hi(r)                   \
	MOVQ    $-1, family_blocks(r)              \ // both are nowhere
	JMP     member                             \
begins:                                    \
	MOVQ    BEGUN(DI), DX                      \
	CMPL    DX, (FAMILIES+chains_count)(DI)    \
	JCC     perhaps                            \
	SHLQ    $5, DX                             \
	ADDQ    BLOCKS(DI), DX                     \
	VMOVD   AX, X1                             \
	MOVQ    family_lo(r), CX                   \
	ORL     family_hi(r), AX                   \
	MOVQ    CX, (idBlock__size+idBlock_lo)(DX) \ // not in use yet
	MOVQ    AX, (idBlock__size+idBlock_hi)(DX) \ // and last
	VMOVDQU X4, (idBlock__size+idBlock_seen)(DX) \ // and orders
	ANDL    $31, AX                            \ // as familyHash has it
	ADDL    CX, AX                             \
	AT(FAMILIES)                               \
	MOVQ    (FAMILIES+chains_heads)(DI), CX    \
	CMPL    (CX)(DX*4), $0                     \
	JNE     perhaps                            \
	MOVQ    BEGUN(DI), AX                      \
	INCQ    AX                                 \
	MOVQ    AX, BEGUN(DI)                      \
	MOVL    AX, (CX)(DX*4)                     \
	MOVQ    BEHIND(DI), CX                     \
	MOVL    $0, (CX)(AX*4)                     \
	VMOVD   X1, CX                             \
	MOVL    AX, family_blocks(r)(CX*4)         \
	JMP     member

// NUMBERS writes an event's first eight words, of which the first three are in Y0 with zero behind: the session's number, then the market's, with one more of
// the feed. Y3 is what is taken off the session's own, Y11 the market's first counters, X5 all ones. The event is in DX. It leaves the second four words in Y2; Y0, Y1
// and Y3 are lost.
#define NUMBERS \
	VMOVDQU Session_NextIn(R8), Y1             \ // and NextOut, OpenOrders
	VPERMQ  $0x55, Y1, Y2                      \
	VPBLENDD $0xc0, Y2, Y0, Y0                 \
	VMOVDQU Y0, Event_Kind(DX)                 \
	VPSUBQ  Y3, Y1, Y1                         \
	VMOVDQU Y1, Session_NextIn(R8)             \
	VPBROADCASTQ X1, Y1                        \
	VPSRLDQ $8, X5, X3                         \
	VPSUBQ  Y3, Y11, Y2                        \
	VMOVDQU Y2, FEED(DI)                       \ // and index, time, trades
	VPBLENDD $0xc0, Y1, Y2, Y2                 \
	VMOVDQU Y2, Event_FeedSeq(DX)              \ // and Index, Time, NextIn

// NOTED makes the id of NOTE an order's, and lets it lead to that: the order's number is how many ids there are then. AX, CX and DX are lost.
#define NOTED \
	MOVQ    idBlock_orders(DX), AX             \
	BTSQ    CX, AX                             \
	MOVQ    AX, idBlock_orders(DX)             \
	LEAD                                       \
	MOVL    AX, lead_order(DX)(AX*8)

// LEAD notes how the id that NOTE has found is found in its family, as identities.lead does. It leaves the id's number in AX and the leads in DX; CX is lost.
#define LEAD \
	MOVQ    IDS(DI), AX                        \
	INCQ    AX                                 \
	MOVQ    AX, IDS(DI)                        \
	SHLL    $const_memberShift, CX             \
	ORL     idBlock_last(DX), CX               \
	MOVL    AX, idBlock_last(DX)               \
	MOVQ    LEADS(DI), DX                      \
	PREFETCHT0 256(DX)(AX*8)                   \
	MOVL    CX, lead_member(DX)(AX*8)

// ENDS lets the order whose number is in CX lead to the next outcome, and leaves that in AX. The leads are in DX. Outcomes go through the caches:
// most requests that come too late are about an order that has just ended.
#define ENDS \
	MOVQ    OUTCOMES(DI), AX                   \
	INCQ    AX                                 \
	MOVQ    AX, OUTCOMES(DI)                   \
	BTSL    $31, AX                            \ // ended
	MOVL    AX, lead_order(DX)(CX*8)           \
	SHLL    $1, AX                             \
	SHLQ    $5, AX                             \
	ADDQ    ENDED(DI), AX                      \
	PREFETCHT0 (8*outcome__size)(AX)

// FILLED makes the outcome of the order o without marks, which was just filled, as Market.ends does; to none if the order has no number. What was written in parts is
// not read as a whole. AX, CX, DX, X0 and X1 are lost.
#define FILLED(o, none) \
	MOVL    order_number(o), CX                \
	ANDL    $const_lastNumber, CX              \
	JEQ     none                               \
	MOVQ    LEADS(DI), DX                      \
	ENDS                                       \
	VMOVDQU order_price(o), X0                 \ // and id
	VMOVQ   order_notional(o), X1              \
	VPSLLDQ $8, X1, X1                         \
	VINSERTI128 $1, X1, Y0, Y0                 \
	VMOVDQU Y0, outcome_price(AX)             \ // and id, stop, notional
	VMOVD   order_qty(o), X0                   \
	VINSERTI128 $1, order_level(o), Y0, Y0     \ // and number, kinds
	VMOVDQU Y0, outcome_qty(AX) // and open, details, why

// LESS takes what is in off from the level BX of the order R10, behind NUMBERS, and writes the third four words of the event. It leaves off in word too, and the order's
// first four words in Y1; Y0 and Y2 are lost.
#define LESS(off, word) \
	VPERMQ  $0x55, Y2, Y1                      \ // the index
	VMOVQ   off, word                          \
	VPBROADCASTQ word, Y0                      \
	VPBLENDD $0xc3, Y4, Y0, Y0                 \
	VMOVDQU level_price(BX), Y2                \ // and qty, shown, stamp
	VPSUBQ  Y0, Y2, Y2                         \
	VPBLENDD $0xc0, Y1, Y2, Y2                 \
	VMOVDQU Y2, level_price(BX)                \
	VMOVDQU order_price(R10), Y1               \ // and id, ref, notional
	VMOVQ   R13, X2                            \
	VPBLENDD $0xc3, Y2, Y1, Y2                 \
	VMOVDQU Y2, Event_InSeq(DX)                // and OrderID, Ref, OldRef

// PLACED writes the second half of the first line of the order on its way in: its quantity R13, its neighbours, its level and, in X6, its kinds. R8, X0 and X1 are lost.
#define PLACED(level, neighbours) \
	MOVQ  R13, R8                              \
	SHLQ  $32, R8                              \
	ORQ   R13, R8                              \
	VMOVQ R8, X0                               \
	VPINSRQ $1, neighbours, X0, X0             \
	VMOVQ level, X1                            \
	VPINSRD $1, IDS(DI), X1, X1                \ // its number
	VPUNPCKLQDQ X6, X1, X1                     \
	VINSERTI128 $1, X1, Y0, Y0                 \
	VMOVDQU Y0, order_qty(R10)

// OUT ends a command: R12 says what was done and what is left; of a whole one nothing else, not its slot.
#define OUT(whole) \
	CMPL R12, $const_done                      \
	JEQ  whole                                 \
	SHLQ $const_slotShift, R11                 \
	ORQ  R11, R12                              \
whole:                                     \
	VZEROUPPER                                 \
	MOVQ R12, did+24(FP)                       \
	RET
