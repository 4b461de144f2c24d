package config

import (
	"time"

	"exchange/book"
	"exchange/internal/logon"
)

// RESTProtection is a logon.Protection for a participant's REST orders. Its keys say so, because a
// participant's other limits cover all its sessions.
type RESTProtection struct {
	Window Duration `toml:"rest_protection_window,omitempty" comment:"Market maker protection for the REST orders: how long fills are counted together, from the first one, like 1s. It needs rest_protection_qty or rest_protection_value."`
	Qty    any      `toml:"rest_protection_qty,omitempty" comment:"When the window's fills reach this quantity, in all instruments together, all REST orders are cancelled, and new ones are rejected."`
	Value  any      `toml:"rest_protection_value,omitempty" comment:"Like rest_protection_qty, for the value of the fills. Currencies are not converted."`
	Freeze Duration `toml:"rest_protection_freeze,omitempty" comment:"How long REST orders are rejected after the protection has tripped. Not set, or 0s: until the client resets it."`
}

const longestProtection = Duration(24 * time.Hour)

func protectionLimits(p *logon.Protection, l *book.ProtectionLimits, prefix string) []limit {
	return []limit{
		{prefix + "qty", &p.Qty, &l.MaxQty, unit{book.MaxQuantityDecimals, 1, largestLimit, "", "1000"}},
		{prefix + "value", &p.Value, &l.MaxValue, inMoney},
	}
}

// BookProtection returns the protection of a session or an account as the book keeps it.
func BookProtection(p logon.Protection) (book.ProtectionLimits, error) {
	return readProtection(p, "protection_")
}

// Protection returns the protection of the participant's REST orders as the book keeps it.
func (p ParticipantLimits) Protection() (book.ProtectionLimits, error) {
	return readProtection(logon.Protection(p.RESTProtection), "rest_protection_")
}

// readProtection checks and converts the settings. Errors name the keys, which begin with prefix.
func readProtection(p logon.Protection, prefix string) (book.ProtectionLimits, error) {
	l := book.ProtectionLimits{Window: int64(p.Window), Freeze: int64(p.Freeze)}
	err := readLimits(protectionLimits(&p, &l, prefix))
	switch limited := l.MaxQty|l.MaxValue != 0; {
	case err != nil || l == book.ProtectionLimits{}:
	case p.Freeze < 0 || p.Freeze > longestProtection:
		err = faultIn(prefix+"freeze", p.Freeze, "use up to %v, or leave it empty to wait for a reset", longestProtection)
	case !limited && p.Window == 0:
		err = faultIn(prefix+"freeze", p.Freeze, "there is no limit; set %sqty or %[1]svalue, or remove it", prefix)
	case !limited:
		err = faultIn(prefix+"window", p.Window, "there is no limit; set %sqty or %[1]svalue, or remove it", prefix)
	case p.Window <= 0 || p.Window > longestProtection:
		err = faultIn(prefix+"window", p.Window, "the limit needs a window, like 1s, of up to %v", longestProtection)
	}
	return l, err
}

// ProtectionOf is the inverse of BookProtection.
func ProtectionOf(l book.ProtectionLimits) logon.Protection {
	p := logon.Protection{Window: Duration(l.Window), Freeze: Duration(l.Freeze)}
	writeLimits(protectionLimits(&p, &l, ""))
	return p
}

// WithProtection is the inverse of Protection.
func (p ParticipantLimits) WithProtection(l book.ProtectionLimits) ParticipantLimits {
	p.RESTProtection = RESTProtection(ProtectionOf(l))
	return p
}

// protection checks the protection of the session or the account in a table of the file.
func (k *checker) protection(table, subject string, p logon.Protection) {
	if _, err := BookProtection(p); err != nil {
		k.wrongKey(table, subject, err)
	}
}
