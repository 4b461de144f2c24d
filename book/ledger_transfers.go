package book

import (
	"crypto/sha256"
	"fmt"

	"exchange/internal/planted"
)

// KeptTransfers is of how many of the newest transfers the market knows the ids before
// TurnsBehaviour. From then on it forgets no id (ledger_ids.go).
const KeptTransfers = 1 << 16

// maxTransferID is the longest id, in bytes. Before TurnsBehaviour it is ClientIDLen.
const maxTransferID = 128

// Transfer is the change record of a deposit, a withdrawal, or a transfer between two participants.
// The first amount that a participant gets gives it funds (ledger_funds.go). A participant that was
// removed keeps its balances, and can withdraw them.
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
	// To is the participant that gets what is withdrawn; empty: the amount leaves the market.
	// Insist lets more of a currency leave than was deposited. Both need IsolationBehaviour.
	To     string `record:"to"`
	Insist bool   `record:"insist"`
}

// digest returns the digests of a transfer's id and terms.
func (r *Transfer) digest(amount Amount) (b bookedTransfer) {
	id := sha256.Sum256([]byte(r.ID))
	terms := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %t%s", r.Participant, r.Currency, amount, r.Withdraw, r.To))
	return bookedTransfer{transferID(id[:16]), [8]byte(terms[:8])}
}

// isCurrency allows what the name of an instrument can be.
func isCurrency(name string) bool { return isName(name) && len(name) <= MaxName }

func (l *ledger) isBooked(id string) bool {
	_, booked := l.bookedTerms((&Transfer{ID: id}).digest(Amount{}).id)
	return booked
}

func (l *ledger) bookedTerms(id transferID) (terms [8]byte, booked bool) {
	terms, booked = l.booked.terms[id]
	if booked {
		return terms, true
	}
	return l.lasting.find(id)
}

func (rules rulesVersion) isTransferID(id string) bool {
	return isName(id) || rules.keepsTransferIDs() && id != "" && isWord(id, maxTransferID)
}

// holder is the participant that a transfer names. Its number is 0 if the name is unknown.
type holder struct {
	number             uint16
	retired, hasOrders bool
}

// transferReason returns the reject reason if a transfer of a participant cannot be booked. to is
// the participant that To names.
func (l *ledger) transferReason(r *Transfer, h, to holder, rules rulesVersion) Reason {
	amount, err := ParseAmount(r.Amount)
	digest, w := r.digest(amount), &l.accounts[h.number].wallet
	gets := h
	if r.Withdraw {
		gets = to
	}
	hasFunds := l.accounts[gets.number].funded
	terms, booked := l.bookedTerms(digest.id)
	switch {
	case r.To != "" && !rules.hasTransfersBetweenFirms(), r.Insist && !rules.limitsWithdrawals():
		return UnknownRecord
	case !rules.isTransferID(r.ID):
		return NameInvalid
	case err != nil || amount == Amount{}:
		return AmountInvalid
	case booked && terms != digest.terms:
		return TransferIDUsed
	case booked:
	case l.lasting.count >= maxLastingIDs:
		return TransfersFull
	case r.To != "" && (!r.Withdraw || r.To == r.Participant):
		return MalformedRecord
	case h.number == 0 || r.To != "" && to.number == 0 || gets.retired && !hasFunds:
		return UnknownParticipant
	case !isCurrency(r.Currency) || l.funded == 0 && !r.Withdraw && !isCurrency(r.MarketCurrency):
		return CurrencyInvalid
	case r.Withdraw && !w.covers(r.Currency, amount):
		return InsufficientFunds
	case gets.hasOrders && !hasFunds:
		return OrdersWithoutFunds
	case r.Withdraw && r.To == "" && !r.Insist && rules.limitsWithdrawals() &&
		l.deposited(r.Currency).Sub(amount).IsNegative():
		return NotDeposited
	}
	return NoReason
}

// deposited returns all deposits of a currency less all withdrawals.
func (l *ledger) deposited(currency string) Amount {
	if at, found := findCurrency(l.supplies, currency); found {
		return l.supplies[at].Deposited
	}
	return Amount{}
}

// transfer books a transfer that transferReason has passed, unless it is booked already.
func (l *ledger) transfer(r *Transfer, participant, to uint16, lastMatch uint64, rules rulesVersion) {
	if l.isBooked(r.ID) && !planted.Bug("a repeated transfer is booked again") {
		return
	}
	amount, _ := ParseAmount(r.Amount)
	if rules.keepsTransferIDs() {
		l.lasting.add(r.digest(amount))
	} else {
		l.booked.add(r.digest(amount))
	}
	move := func(participant, counterparty uint16, amount Amount, kind LedgerKind) {
		l.giveFunds(participant, r.MarketCurrency, lastMatch)
		row := l.book(participant, r.Currency, amount, kind)
		row.TransferID, row.Counterparty = r.ID, counterparty
		s := l.supply(r.Currency)
		s.Deposited = s.Deposited.Add(amount)
	}
	switch {
	case r.To != "":
		move(participant, to, amount.negated(), LedgerTransfer)
		move(to, participant, amount, LedgerTransfer)
	case r.Withdraw:
		move(participant, 0, amount.negated(), LedgerWithdrawal)
	default:
		move(participant, 0, amount, LedgerDeposit)
	}
}

// giveFunds lets the trades after lastMatch move a participant's balances, unless it has funds.
func (l *ledger) giveFunds(participant uint16, marketCurrency string, lastMatch uint64) {
	if w := &l.accounts[participant].wallet; !w.funded {
		l.funded++
		if l.funded == 1 {
			l.marketCurrency = marketCurrency
		}
		w.funded, w.since = true, lastMatch
	}
}

// endFunds ends the funds of a participant whose balances are 0. It reports whether those were the
// last funds, so that the market's currency is forgotten.
func (l *ledger) endFunds(participant uint16) (last bool) {
	w := &l.accounts[participant].wallet
	if !w.funded {
		return false
	}
	*w = wallet{}
	l.funded--
	if l.funded == 0 {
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
