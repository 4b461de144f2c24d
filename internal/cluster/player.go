package cluster

import (
	"errors"
	"net/url"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/remote"
)

// PlayerFirm is the participant of all flows that are played into a demo.
const PlayerFirm = "PLAY"

// AdmitPlayer gives a demo an OUCH account for a flow in an instrument, unless it has it already.
// Each instrument has its own account, because an account has one connection at a time.
func (f *File) AdmitPlayer(client *remote.Client, symbol string) (Account, error) {
	if f.Operator == nil {
		return Account{}, errors.New("this cluster is not a demo; name an OUCH account with --username")
	}
	account := config.OUCHAccount{Username: "P" + SeededPassword("", symbol)[:5],
		Password: SeededPassword(f.Operator.Password, "player of "+symbol)}
	addresses := map[int]string{}
	for _, r := range f.Replicas {
		addresses[r.ID] = r.HTTP
	}
	// The participant may be there with limits that an operator has set, or may have been removed
	// with balances. If it is missing after all, the next request says so.
	for _, returns := range []string{"false", "true"} {
		_, err := client.Perform(addresses, admin.At("/v1/participant/add"), url.Values{"operator": {demoOperator},
			"name": {PlayerFirm}, "without_cover": {"true"}, "same_customer": {returns}})
		if err == nil {
			break
		}
	}
	_, err := client.Perform(addresses, admin.At("/v1/account/add"), url.Values{"operator": {demoOperator},
		"name": {account.Username}, "participant": {PlayerFirm}, reference.PasswordKey: {account.Hashed().PasswordHash}})
	return Account{account.Username, account.Password}, err
}
