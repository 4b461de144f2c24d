package logon

// Protection is the market maker protection of a FIX session or an OUCH account. The limits are
// numbers or texts, as the file has them, and package config reads them. The book enforces the
// protection, so it gets a record of its own, and is not in the text of the settings.
type Protection struct {
	Window Duration `toml:"protection_window,omitempty" json:"-" comment:"Market maker protection: how long fills are counted together, from the first one, like 1s. It needs protection_qty or protection_value."`
	Qty    any      `toml:"protection_qty,omitempty" json:"-" comment:"When the window's fills reach this quantity, in all instruments together, all orders and quotes are cancelled, and new ones are rejected."`
	Value  any      `toml:"protection_value,omitempty" json:"-" comment:"Like protection_qty, for the value of the fills. Currencies are not converted."`
	Freeze Duration `toml:"protection_freeze,omitempty" json:"-" comment:"How long orders are rejected after the protection has tripped. Not set, or 0s: until the client resets it."`
}
