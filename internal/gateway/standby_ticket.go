package gateway

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"

	"exchange/book"
)

// A ticket lets a client that has logged on open a standby connection (standby.go). It names the
// session and the replica of the logon, and has a signature. The key is the logon's password proof,
// which every replica finds in the replicated state. So checking a ticket needs no password hash,
// and a wrong ticket tests no password. A ticket is no credential for a logon.
const ticketFormat = "%d.%d.%x"

// ticket returns the ticket for a logon at a replica. The signature covers all that the logon had
// to present, so that no session moves to a replica that would refuse it.
func (g *gateway) ticket(entry *logonEntry, replica int, proof book.ClientID) string {
	mac := hmac.New(sha256.New, proof[:])
	fmt.Fprintln(mac, g.name, entry.name, replica, entry.access)
	return fmt.Sprintf(ticketFormat, entry.number, replica, mac.Sum(nil)[:16])
}

// checkTicket returns the session and the replica of a valid ticket.
func (g *gateway) checkTicket(ticket string) (session uint16, replica int, valid bool) {
	d := g.e.directory
	_, err := fmt.Sscanf(ticket, ticketFormat, &session, &replica, new([]byte))
	if err != nil || int(session) >= len(d.logons.byNumber) {
		return 0, 0, false
	}
	entry, proof := d.logons.byNumber[session].Load(), d.lastProof(session)
	if entry == nil || entry.access == "" || proof == (book.ClientID{}) {
		return 0, 0, false
	}
	return session, replica, hmac.Equal([]byte(ticket), []byte(g.ticket(entry, replica, proof)))
}

// offerStandby is called when a logon begins. If the cluster has standby connections, it gives the
// connection a proof that no stranger can guess. The proof of a password with a hash replaces it.
func (c *client) offerStandby(entry *logonEntry) {
	d := c.g.e.directory
	secret := d.checker.secret.Load()
	if secret == nil || !d.cfg.Gateway.ServesAll() {
		return
	}
	mac := hmac.New(sha256.New, *secret)
	fmt.Fprintln(mac, "standby", entry.name)
	c.offered, c.Proof = entry, proofOf([sha256.Size]byte(mac.Sum(nil)))
}

// prove records the proof of the client's password, if its check has made one.
func (c *client) prove(proof book.ClientID) {
	if proof != (book.ClientID{}) {
		c.Proof = proof
	}
}

// StandbyTicket returns the ticket for the accepted logon, or "" if it has none.
func (c *client) StandbyTicket() string {
	if c.offered == nil {
		return ""
	}
	return c.g.ticket(c.offered, c.g.e.cfg.ID, c.Proof)
}
