package fix

// ClientDictionary names the data dictionary with which a client checks the messages of
// FIX.5.0SP2. The engines' dictionaries contradict each other in a few fields.
type ClientDictionary uint8

const (
	// AnyDictionary leaves out the optional fields in which the dictionaries differ.
	AnyDictionary ClientDictionary = iota
	// QuickFIXDictionary is that of QuickFIX/J, and of QuickFIX up to 1.15.
	QuickFIXDictionary
	// ExtendedDictionary is that of later versions of QuickFIX, with the extension packs. It has
	// the same order, requires LastUpdateTime (779) in W, and has the field 2964.
	ExtendedDictionary
	// QuickFIXGoDictionary is that of quickfixgo and QuickFIX/n, whose groups have another order.
	QuickFIXGoDictionary
)

// hasQuickFIXOrder reports whether the fields of a group's components stand where the
// specification lists the components.
func (d ClientDictionary) hasQuickFIXOrder() bool {
	return d == QuickFIXDictionary || d == ExtendedDictionary
}

// hasSelfMatch reports whether a value of SelfMatchPreventionInstruction (2964) is defined.
func (d ClientDictionary) hasSelfMatch(instruction byte) bool {
	return d == ExtendedDictionary && instruction >= '1' && instruction <= '3'
}
