package config

import (
	"exchange/consensus"
	"exchange/internal/membership"
)

// Votes tells whether the member has a seat: it may lead, and counts for majorities.
func (m *Member) Votes() bool { return m.Voter == nil || *m.Voter }

// WithoutVote returns the member with voter = false.
func (m Member) WithoutVote() Member {
	m.Voter = new(false)
	return m
}

// Seats returns the members that vote.
func (c *Config) Seats() (s consensus.Seats) {
	for _, m := range c.Current() {
		if m.Votes() {
			s = s.With(m.ID)
		}
	}
	return s
}

// storesMembers tells whether this replica's directory has a list of members.
func (c *Config) storesMembers() bool {
	on, err := c.Host()
	return err == nil && membership.Stored(&on) != nil
}

// seats checks the number of voters with which a cluster begins. Changes may leave any number.
func (k *checker) seats() {
	if k.Join != "" || k.Seats().Count()%2 == 0 && k.storesMembers() {
		return
	}
	voters := 0
	for _, m := range k.Members {
		if m.Votes() {
			voters++
		}
	}
	switch n := len(k.Members); {
	case voters == n && (n%2 == 0 || n > 15):
		k.wrong("members", "members: %d of them; an odd number from 1 to 15 is needed (3 survive one crash, 5 survive two); "+
			"members with voter = false do not count", n)
	case voters%2 == 0:
		k.wrong("members", "members: %d of the %d vote; an odd number is needed (3 survive one crash, 5 survive two): "+
			"correct voter = false", voters, n)
	}
}
