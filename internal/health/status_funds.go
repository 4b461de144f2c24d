package health

import (
	"fmt"

	"exchange/internal/cli/shell"
)

// printUnbacked names the currencies whose balances exceed their deposits, and the participants
// whose open orders lack cover.
func printUnbacked(out *report, s Survey) {
	if leader := s.Status(s.Leader); leader != nil {
		for _, u := range leader.Unbacked {
			out.warn(fmt.Sprintf("warning: %s %s of the balances are not backed by deposits: they came from "+
				"participants that trade on credit; see exchange admin balances", u.Amount, u.Currency))
		}
		for _, name := range leader.Uncovered {
			out.warn(fmt.Sprintf("warning: %s has open orders but no deposit, so they are cancelled when they could "+
				"trade; to keep them, run exchange admin participant change --without-cover %s", name, shell.Arguments(name)))
		}
	}
}
