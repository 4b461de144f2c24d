package book

// keepsEntryChangesApart reports whether the audit log has a separate list for the single changes
// of an action that changes several entries of the reference data.
func (rules rulesVersion) keepsEntryChangesApart() bool { return rules >= MakersBehaviour }
