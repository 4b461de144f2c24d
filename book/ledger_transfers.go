package book

import (
	"crypto/sha256"
	"fmt"

	"exchange/book/internal/state"
)

// KeptTransfers is of how many of the newest transfers the market knows the ids.
const KeptTransfers = 1 << 16

// Transfer is the Record of a deposit or a withdrawal. A participant's first deposit gives it
// funds (funds.go). A participant that was removed keeps its balances, and can withdraw them.
type Transfer struct {
	// ID makes the record safe to repeat: with the id of a booked transfer it is done without a
	// change if its terms are the same, and refused otherwise.
	ID          string `record:"id"`
	Participant string `record:"participant"`
	Currency    string `record:"currency"`
	// Amount is as ParseAmount reads it, and above 0.
	Amount   string `record:"amount"`
	Withdraw bool   `record:"withdraw"`
	// MarketCurrency is that of instruments that name none. It counts only while no participant has
	// funds.
	MarketCurrency string `record:"market_currency"`
}

// digest gives what the market keeps of a transfer.
func (r *Transfer) digest(amount Amount) (b bookedTransfer) {
	id := sha256.Sum256([]byte(r.ID))
	terms := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %t", r.Participant, r.Currency, amount, r.Withdraw))
	return bookedTransfer{transferID(id[:16]), [8]byte(terms[:8])}
}

// isCurrency allows what the name of an instrument can be.
func isCurrency(name string) bool { return isName(name) && len(name) <= MaxName }

type transferID [16]byte

// bookedTransfer has digests of a transfer's id and of its terms. It is in snapshots as it lies in
// memory.
type bookedTransfer struct {
	id    transferID
	terms [8]byte
}

// bookedTransfers are the newest transfers, the oldest first. terms is derived.
type bookedTransfers struct {
	all   []bookedTransfer
	terms map[transferID][8]byte
}

func (b *bookedTransfers) add(t bookedTransfer) {
	if b.terms == nil {
		b.terms = map[transferID][8]byte{}
	}
	if len(b.all) == KeptTransfers {
		delete(b.terms, b.all[0].id)
		b.all = b.all[1:]
	}
	b.all, b.terms[t.id] = append(b.all, t), t.terms
}

func (b *bookedTransfers) code(c *state.Codec) {
	for i := range state.Each[uint32](c, len(b.all), KeptTransfers, "transfers") {
		if !c.Reading {
			state.Value(c, &b.all[i-1])
			continue
		}
		var t bookedTransfer
		state.Value(c, &t)
		b.add(t)
	}
}
