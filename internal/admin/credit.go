package admin

import (
	"fmt"

	"exchange/book"
)

// UnfundedName stands in a transfer for the amounts that belong to no participant's balance.
const UnfundedName = "UNFUNDED"

// resolveUnfunded returns the record for a transfer that names UnfundedName as one of its sides. It
// returns any other transfer unchanged.
func resolveUnfunded(m *book.Market, t book.Transfer) (book.Transfer, error) {
	if t.To == "" || (t.Participant != UnfundedName && t.To != UnfundedName) {
		return t, nil
	}
	if _, unknown := holder(m, UnfundedName); unknown == nil {
		if supplyOf(m, t.Currency).Unfunded != (book.Amount{}) {
			return t, fmt.Errorf("%s can mean a participant or the column of exchange admin balances; "+
				"remove that participant, and end its funds", UnfundedName)
		}
		return t, nil
	}
	if t.Participant == UnfundedName {
		t.Participant, t.Withdraw = t.To, false
	}
	t.To, t.Unfunded = "", true
	return t, nil
}

func supplyOf(m *book.Market, currency string) book.Supply {
	for _, s := range m.Supplies() {
		if s.Currency == currency {
			return s
		}
	}
	return book.Supply{Currency: currency}
}

// creditDoubts returns the reasons why a booking needs a yes because of credit or of a debt.
func creditDoubts(m *book.Market, t book.Transfer) (why []string) {
	accounts := book.AccountsOf(m)
	number := accounts.Holder(t.Participant)
	unnamed := describeUnnamed(accounts.UnnamedDebts(number))
	switch {
	case t.Unfunded:
		change, _ := book.ParseAmount(t.Amount) // requestedTransfer has checked it.
		if !t.Withdraw {
			change = book.Amount{}.Sub(change)
		}
		before := supplyOf(m, t.Currency).Unfunded
		if after := before.Add(change); after != (book.Amount{}) && after.IsNegative() == change.IsNegative() {
			why = append(why, fmt.Sprintf("%s is %v %s, and would be %v, not 0", UnfundedName, before, t.Currency, after))
		}
	case unnamed == "":
	case t.Withdraw:
		why = append(why, fmt.Sprintf("%s may be the participant that owes the %s in %s (%s)", t.Participant,
			unnamed, UnfundedName, namingStep))
	case endsCredit(m, number):
		why = append(why, fmt.Sprintf("%s trades on credit, and may owe the %s in %s, but under cluster version %d "+
			"a deposit pays no debt and makes the firm pre-funded (finish the upgrade first)", t.Participant, unnamed,
			UnfundedName, m.ClusterVersion()))
	}
	if t.To != "" && endsCredit(m, accounts.Holder(t.To)) {
		why = append(why, t.To+" trades on credit, but would become pre-funded, so that its orders "+
			"would need buying power")
	}
	return why
}

const namingStep = "say who owes it with exchange admin transfer NAME " + UnfundedName + " CURRENCY AMOUNT --id ID"

func describeUnnamed(supplies []book.Supply) string {
	var amounts []string
	for _, s := range supplies {
		amounts = append(amounts, fmt.Sprint(book.Amount{}.Sub(s.Unfunded), " ", s.Currency))
	}
	return someOf(amounts)
}

// becomesPreFunded reports whether a deposit would make a participant pre-funded.
func becomesPreFunded(m *book.Market, participant uint16) bool {
	return !m.HasFunds(participant) && !book.AccountsOf(m).UsesCredit(participant)
}

// endsCredit reports whether a deposit would end a participant's credit.
func endsCredit(m *book.Market, participant uint16) bool {
	return book.AccountsOf(m).Terms(participant).WithoutCover && becomesPreFunded(m, participant)
}

// debtsOf lists a participant's negative balances. The result is empty if it has none.
func debtsOf(m *book.Market, participant uint16) string {
	var debts []string
	for _, b := range m.Balances(participant) {
		if b.Total.IsNegative() {
			debts = append(debts, fmt.Sprint(book.Amount{}.Sub(b.Total), " ", b.Currency))
		}
	}
	return someOf(debts)
}

// creditNote says what a deposit or a transfer does to the credit of the participant that gets it.
func (a *Transferred) creditNote(name string) string {
	switch {
	case a.OnCredit:
		return name + " goes on trading on credit\n"
	case a.EndsCredit:
		return "this ends the credit of " + name + "; to grant it again, turn its --without-cover off and on\n"
	}
	return ""
}
