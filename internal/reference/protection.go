package reference

import (
	"cmp"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/logon"
)

// The market maker protection of a session, an account or a participant's REST orders is among the
// entry's rules (rules.go). The book takes it in a further record.

// protection returns that record. Its limits are zero if the entry has no protection.
func (e *Entry) protection() (r book.SessionProtection) {
	// The settings were checked with the file, or by With.
	switch v := e.value.(type) {
	case participant:
		r.Participant = e.Name
		r.ProtectionLimits, _ = v.Protection()
	case config.FIXSession:
		r.Session = e.Name
		r.ProtectionLimits, _ = config.BookProtection(v.Protection)
	case config.OUCHAccount:
		r.Session = e.Name
		r.ProtectionLimits, _ = config.BookProtection(v.Protection)
	}
	return r
}

func (e *Entry) hasProtection() bool {
	return e.protection().ProtectionLimits != book.ProtectionLimits{}
}

// changesProtection reports whether the change needs the record of the entry's protection.
func (c *Change) changesProtection() bool {
	return c.To != nil && c.To.protection() != cmp.Or(c.From, Blank(c.Key)).protection()
}

// normalProtection rewrites the limits, so that equal protections have equal texts.
func normalProtection(p logon.Protection) logon.Protection {
	limits, _ := config.BookProtection(p)
	return config.ProtectionOf(limits)
}
