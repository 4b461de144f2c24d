package admin

import (
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// protectionColumns are the columns of a list for market maker protection, whose settings begin
// with prefix.
func protectionColumns(prefix string) []string {
	return []string{prefix + "_window", prefix + "_qty", prefix + "_value", prefix + "_freeze", prefix + "_trips", prefix}
}

// addProtection adds the state of a session's market maker protection, if it has one.
func (r row) addProtection(key string, p book.Protection) {
	if p.ProtectionLimits == (book.ProtectionLimits{}) {
		return
	}
	r[key], r[key+"_trips"] = "active", p.Trips
	if !p.Frozen {
		return
	}
	until := "a reset"
	if p.FrozenUntil != 0 {
		until = time.Unix(0, p.FrozenUntil).UTC().Format(time.RFC3339)
	}
	reached := "value " + fixedpoint.Format(p.Value, book.MoneyDecimals, 2)
	if p.MaxQty != 0 && p.Qty >= p.MaxQty {
		reached = "quantity " + fixedpoint.Format(p.Qty, book.MaxQuantityDecimals, 0)
	}
	r[key] = fmt.Sprintf("frozen until %s: its fills reached the %s", until, reached)
}
