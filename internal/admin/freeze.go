package admin

import (
	"net/url"

	"exchange/book"
)

var freeze = freezing(Operation{
	Name: "freeze", Short: "Refuse a participant's orders, withdrawals and transfers",
	Long: `Its open orders are cancelled, as by exchange admin block. Deposits are still booked, with a warning. The
freeze lasts until an admin runs exchange admin unfreeze, also if the participant is removed.`,
	Example: "  exchange admin freeze FIRM1 --operator ann",
}, book.OperateFreeze)

var unfreeze = freezing(Operation{
	Name: "unfreeze", Short: "End the freeze of a participant",
	Long:    "If the participant is also blocked, the block stays.",
	Example: "  exchange admin unfreeze FIRM1 --operator bob",
}, book.OperateUnfreeze)

// freezing completes the operation that begins or ends a freeze. It also takes a removed
// participant, whose balances can still be withdrawn.
func freezing(o Operation, code byte) *Operation {
	o.Parameters = []Parameter{{Key: "participant"}}
	return recorded(o, func(m *book.Market, request url.Values) (c book.Command, err error) {
		name := request.Get("participant")
		if book.AccountsOf(m).Holder(name) == 0 {
			name, err = knownParticipant(m, name)
		}
		return book.Command{Code: code, OrigID: book.MakeClientID(name)}, err
	})
}

// restrictionsOf says which of some participants are removed, blocked or frozen.
func restrictionsOf(m *book.Market, names ...string) (all []string) {
	accounts := book.AccountsOf(m)
	for _, name := range names {
		number := accounts.Holder(name)
		if m.ParticipantEntry(number).Retired {
			all = append(all, name+" was removed")
		}
		if m.Blocked(number) {
			all = append(all, name+" is blocked")
		}
		if accounts.Frozen(number) {
			all = append(all, name+" is frozen")
		}
	}
	return all
}

// explainFrozen names the frozen party of a refused withdrawal or transfer.
func explainFrozen(m *book.Market, t *book.Transfer) string {
	accounts, name := book.AccountsOf(m), t.Participant
	if !accounts.Frozen(accounts.Holder(name)) {
		name = t.To
	}
	return ": " + name + "; nothing was booked, and only an admin can end the freeze"
}
