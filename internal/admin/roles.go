package admin

import (
	"net/url"
	"slices"
	"strings"

	"exchange/internal/logon"
	"exchange/internal/reference"
)

// Role returns the role that an operator needs for the operation. It follows from the part of the
// table that has the row. A change in no such part needs an admin.
func (o *Operation) Role() logon.Role {
	switch {
	case o == export, o == Switchover, o == setTime: // the export has the hashes of passwords
		return logon.Admin
	case o == requireCover, o.Name == "end-funds": // Both can let a participant trade without money.
		return logon.Admin
	case o == unfreeze: // The role that pays money out must not end what stops it.
		return logon.Admin
	case o.ReadOnly:
		return logon.Viewer
	case slices.Contains(marketOperations, o), slices.Contains(tradingDayOperations, o):
		return logon.Market
	case slices.Contains(fundsOperations, o), slices.Contains(keyOperations, o), o.Takes(TransferIDKey),
		strings.HasPrefix(o.Name, reference.Participant.String()+" "):
		return logon.Treasury
	}
	return logon.Admin
}

// withoutCoverKey is the setting that exempts a participant from required buying power.
const withoutCoverKey = "without_cover"

// RoleFor returns the role that an operator needs for one request of the operation. An exemption
// from required buying power lets a participant trade without money, as require-cover can. So a
// request that gives the exemption needs an admin.
func (o *Operation) RoleFor(request url.Values) logon.Role {
	exempts := func(value string) bool {
		set, err := trueOrFalse(value)
		return set || err != nil && value != ""
	}
	if o.Takes(withoutCoverKey) && slices.ContainsFunc(request[withoutCoverKey], exempts) {
		return logon.Admin
	}
	return o.Role()
}
