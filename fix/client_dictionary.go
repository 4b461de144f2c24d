package fix

// ClientDictionary names the data dictionary with which a client validates FIX.5.0SP2 messages. The
// dictionaries of the common engines disagree about a few fields.
type ClientDictionary uint8

const (
	// AnyDictionary omits the optional fields about which the dictionaries disagree.
	AnyDictionary ClientDictionary = iota
	// QuickFIXDictionary is the dictionary of QuickFIX/J, and of QuickFIX up to 1.15.
	QuickFIXDictionary
	// ExtendedDictionary is the dictionary of later versions of QuickFIX, which includes the
	// extension packs. Its field order is that of QuickFIXDictionary. It requires LastUpdateTime
	// (779) in snapshots (W), and defines tag 2964.
	ExtendedDictionary
	// QuickFIXGoDictionary is the dictionary of quickfixgo and QuickFIX/n. Some of its repeating
	// groups have a different field order.
	QuickFIXGoDictionary
)

// hasQuickFIXOrder reports whether the dictionary orders the fields of repeating groups as QuickFIX
// does. There, the fields of a component stand where the specification lists the component.
func (d ClientDictionary) hasQuickFIXOrder() bool {
	return d == QuickFIXDictionary || d == ExtendedDictionary
}

// hasSelfMatch reports whether the dictionary defines this value of SelfMatchPreventionInstruction
// (2964).
func (d ClientDictionary) hasSelfMatch(instruction byte) bool {
	return d == ExtendedDictionary && instruction >= '1' && instruction <= '3'
}
