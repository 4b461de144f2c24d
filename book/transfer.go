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

// Booked tells whether a transfer of an id was booked, among the last KeptTransfers.
func (m *Market) Booked(id string) bool {
	_, booked := m.funds.booked.terms[(&Transfer{ID: id}).digest(Amount{}).id]
	return booked
}

func (r Transfer) check(m *Market) Preview {
	amount, err := ParseAmount(r.Amount)
	digest, number := r.digest(amount), m.ref.LastParticipant(r.Participant)
	terms, booked := m.funds.booked.terms[digest.id]
	w, why := &m.venue.accounts[number].wallet, NoReason
	switch {
	case !isName(r.ID):
		why = NameInvalid
	case err != nil || amount == Amount{}:
		why = AmountInvalid
	case booked && terms != digest.terms:
		why = TransferIDUsed
	case booked:
	case number == 0 || !r.Withdraw && m.ref.Participants[number].Retired && !w.funded:
		why = UnknownParticipant
	case !isCurrency(r.Currency) || m.funds.participants == 0 && !r.Withdraw && !isCurrency(r.MarketCurrency):
		why = CurrencyInvalid
	case r.Withdraw && !w.covers(r.Currency, amount):
		why = InsufficientFunds
	case !w.funded && m.openOrdersOf(number) > 0:
		why = OrdersWithoutFunds
	}
	return Preview{Reason: why}
}

// isCurrency allows what the name of an instrument can be.
func isCurrency(name string) bool { return isName(name) && len(name) <= MaxName }

func (m *Market) openOrdersOf(participant uint16) (orders int) {
	for _, session := range m.sessions.Of(participant) {
		orders += m.sessions.All[session].OpenOrders
	}
	return orders
}

func (r Transfer) apply(m *Market) Reason {
	if m.Booked(r.ID) && !planted("a repeated transfer is booked again") {
		return NoReason
	}
	amount, _ := ParseAmount(r.Amount)
	f, w := &m.funds, &m.venue.accounts[m.ref.LastParticipant(r.Participant)].wallet
	if f.booked.add(r.digest(amount)); r.Withdraw {
		amount = amount.negated()
	}
	if !w.funded {
		if f.participants++; f.participants == 1 {
			f.marketCurrency = r.MarketCurrency
		}
		w.funded, w.since = true, m.counters.match
	}
	b, s := w.balance(r.Currency), f.supply(r.Currency)
	b.Total, s.Deposited = b.Total.Add(amount), s.Deposited.Add(amount)
	return NoReason
}

// FundsEnd is the Record after which a participant trades without funds again. All its balances
// must be 0. For a participant without funds it changes nothing.
type FundsEnd struct {
	Participant string `record:"participant"`
}

func (r FundsEnd) check(m *Market) Preview {
	switch number := m.ref.LastParticipant(r.Participant); {
	case number == 0:
		return Preview{Reason: UnknownParticipant}
	case len(m.Balances(number)) > 0:
		return Preview{Reason: FundsLeft}
	}
	return Preview{}
}

func (r FundsEnd) apply(m *Market) Reason {
	m.endFunds(m.ref.LastParticipant(r.Participant))
	return NoReason
}

// endFunds ends the funds of a participant whose balances are 0. It has no open order then.
func (m *Market) endFunds(participant uint16) {
	f, w := &m.funds, &m.venue.accounts[participant].wallet
	if !w.funded {
		return
	}
	*w = wallet{}
	if f.participants--; f.participants == 0 {
		f.marketCurrency = ""
		for _, v := range m.venue.of {
			v.paidWith = [2]string{}
		}
	}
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
