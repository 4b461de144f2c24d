package admin

import (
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
