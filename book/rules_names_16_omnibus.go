package book

// knowsOmnibus reports whether a participant can have the setting AccountTerms.Omnibus.
func (rules rulesVersion) knowsOmnibus() bool { return rules >= MakersBehaviour }

// takesWebAccounts reports whether a REST order can have an account.
func (rules rulesVersion) takesWebAccounts() bool { return rules >= MakersBehaviour }
