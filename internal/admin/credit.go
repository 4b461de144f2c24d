package admin

import (
	"fmt"
	"strings"

	"exchange/book"
	"exchange/internal/cli/shell"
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
		why = append(why, fmt.Sprintf("%s may be the participant that owes %s (%s)", t.Participant, unnamed, namingStep))
	case endsCredit(m, number):
		why = append(why, fmt.Sprintf("%s trades on credit, and may owe %s, but under cluster version %d "+
			"a deposit pays no debt and makes the firm pre-funded (finish the upgrade first)", t.Participant, unnamed,
			m.ClusterVersion()))
	}
	if t.To != "" && endsCredit(m, accounts.Holder(t.To)) {
		why = append(why, t.To+" trades on credit, but would become pre-funded, so that its orders "+
			"would need buying power")
	}
	return why
}

const namingStep = "say who owes it with exchange admin transfer NAME " + UnfundedName + " CURRENCY AMOUNT --id ID"

// describeUnnamed says what a possible debtor may owe. The result is empty without supplies.
func describeUnnamed(supplies []book.Supply) string {
	var debts, surpluses []string
	for _, s := range supplies {
		if s.Unfunded.IsNegative() {
			debts = append(debts, fmt.Sprint(book.Amount{}.Sub(s.Unfunded), " ", s.Currency))
		} else {
			surpluses = append(surpluses, fmt.Sprint(s.Unfunded, " ", s.Currency))
		}
	}
	switch {
	case len(debts) > 0:
		return fmt.Sprintf("the %s in %s", someOf(debts), UnfundedName)
	case len(surpluses) > 0:
		return fmt.Sprintf("a debt that is hidden in the net %s of %s", someOf(surpluses), UnfundedName)
	}
	return ""
}

// unbackedWarning says how much of a currency nobody has deposited, and what to do about it.
func unbackedWarning(m *book.Market, s book.Supply) string {
	warning := fmt.Sprintf("%v %s of the balances are not backed by deposits", s.Unbacked(), s.Currency)
	switch {
	case !s.Unfunded.IsNegative():
		return warning
	case book.AccountsOf(m).Keeps(s.Currency):
		return fmt.Sprintf("%s; no balance shows the debt in %s, so %s", warning, UnfundedName, namingStep)
	}
	return fmt.Sprintf("%s; %s is not kept in balances, so this comes from fees that you bill yourself", warning,
		s.Currency)
}

// transfersAfter says which transfers must follow a trade cancel or a correction that changes
// UnfundedName in place of a party's balances. The result is empty for any other.
func transfersAfter(m *book.Market, r book.TradeCancel) string {
	var commands []string
	for i, share := range book.AccountsOf(m).UnfundedShares(r) {
		from, to, amount := UnfundedName, m.Participant(share.Participant), share.Amount
		if amount.IsNegative() {
			from, to, amount = to, from, book.Amount{}.Sub(amount)
		}
		commands = append(commands, fmt.Sprintf("exchange admin transfer --id trade-%d-%d %s", r.Match, i+1,
			shell.Arguments(from, to, share.Currency, amount.String())))
	}
	if len(commands) == 0 {
		return ""
	}
	return fmt.Sprintf("this changes %s in place of a party's balances (if you have moved the trade's amounts to "+
		"that party, these transfers must follow: %s)", UnfundedName, strings.Join(commands, "; "))
}

// becomesPreFunded reports whether a deposit would make a participant pre-funded.
func becomesPreFunded(m *book.Market, participant uint16) bool {
	accounts := book.AccountsOf(m)
	keepsOrders := accounts.HasBalances(participant) && m.Exposure(participant).OpenOrders > 0
	return !m.HasFunds(participant) && !accounts.UsesCredit(participant) && !keepsOrders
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
