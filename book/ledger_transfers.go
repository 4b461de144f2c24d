package book

import (
	"crypto/sha256"
	"fmt"

	"exchange/book/internal/state"
)

// KeptTransfers is of how many of the newest transfers the market knows the ids.
const KeptTransfers = 1 << 16

// Transfer is the change record of a deposit or a withdrawal. A participant's first deposit gives
// it funds (ledger_funds.go). A participant that was removed keeps its balances, and can withdraw
// them.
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

// digest returns the digests of a transfer's id and terms.
func (r *Transfer) digest(amount Amount) (b bookedTransfer) {
	id := sha256.Sum256([]byte(r.ID))
	terms := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %t", r.Participant, r.Currency, amount, r.Withdraw))
	return bookedTransfer{transferID(id[:16]), [8]byte(terms[:8])}
}

// isCurrency allows what the name of an instrument can be.
func isCurrency(name string) bool { return isName(name) && len(name) <= MaxName }

func (l *ledger) isBooked(id string) bool {
	_, booked := l.booked.terms[(&Transfer{ID: id}).digest(Amount{}).id]
	return booked
}

// holder is the participant that a transfer names. Its number is 0 if the name is unknown.
type holder struct {
	number             uint16
	retired, hasOrders bool
}

// transferReason returns the reject reason if a transfer cannot be booked.
func (l *ledger) transferReason(r *Transfer, h holder) Reason {
	amount, err := ParseAmount(r.Amount)
	digest, w := r.digest(amount), &l.accounts[h.number].wallet
	switch terms, booked := l.booked.terms[digest.id]; {
	case !isName(r.ID):
		return NameInvalid
	case err != nil || amount == Amount{}:
		return AmountInvalid
	case booked && terms != digest.terms:
		return TransferIDUsed
	case booked:
	case h.number == 0 || !r.Withdraw && h.retired && !w.funded:
		return UnknownParticipant
	case !isCurrency(r.Currency) || l.funded == 0 && !r.Withdraw && !isCurrency(r.MarketCurrency):
		return CurrencyInvalid
	case r.Withdraw && !w.covers(r.Currency, amount):
		return InsufficientFunds
	case !w.funded && h.hasOrders:
		return OrdersWithoutFunds
	}
	return NoReason
}

// transfer books a transfer that transferReason has passed, unless it is booked already.
func (l *ledger) transfer(r *Transfer, participant uint16, lastMatch uint64) {
	if l.isBooked(r.ID) && !planted("a repeated transfer is booked again") {
		return
	}
	amount, _ := ParseAmount(r.Amount)
	if l.booked.add(r.digest(amount)); r.Withdraw {
		amount = amount.negated()
	}
	w := &l.accounts[participant].wallet
	if !w.funded {
		if l.funded++; l.funded == 1 {
			l.marketCurrency = r.MarketCurrency
		}
		w.funded, w.since = true, lastMatch
	}
	b, s := w.balance(r.Currency), l.supply(r.Currency)
	b.Total, s.Deposited = b.Total.Add(amount), s.Deposited.Add(amount)
}

// endFunds ends the funds of a participant whose balances are 0. It reports whether those were the
// last funds, so that the market's currency is forgotten.
func (l *ledger) endFunds(participant uint16) (last bool) {
	w := &l.accounts[participant].wallet
	if !w.funded {
		return false
	}
	*w = wallet{}
	if l.funded--; l.funded == 0 {
		l.marketCurrency = ""
	}
	return l.funded == 0
}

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
