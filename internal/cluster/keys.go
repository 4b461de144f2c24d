package cluster

import (
	"cmp"
	"crypto/rand"
	"net/url"

	"exchange/internal/admin"
	"exchange/internal/apikey"
	"exchange/internal/reference"
)

// keySeed names the seed of the API keys among a lasting demo's passwords.
const keySeed = "api keys"

// chooseKeySeed gives a demo that continues the seed that it had.
func (c *Cluster) chooseKeySeed(had string) {
	c.keySeed = cmp.Or(c.options.Seed, had, rand.Text()+rand.Text())
	if c.options.lasts() {
		c.claim.Passwords[keySeed] = c.keySeed
	}
}

// KeySeed returns the text from which the API keys follow. It is the same in a demo that continues.
func (c *Cluster) KeySeed() string { return c.keySeed }

// KeyOf returns a participant's first key. AddKey adds it.
func (c *Cluster) KeyOf(participant string) apikey.Credentials {
	return apikey.FromSeed(participant, c.keySeed)
}

// AddKey adds an API key with the right to trade, and without a rate limit. It is safe to repeat.
func (c *Cluster) AddKey(key apikey.Credentials) error {
	_, err := c.Perform("/v1/key/add", url.Values{"participant": {key.Participant}, "key": {key.Key},
		reference.PasswordKey: {key.Hash}, "max_rate": {"0"}})
	return err
}

// Deposit books a deposit, once for each id.
func (c *Cluster) Deposit(participant, currency, amount, id string) error {
	_, err := c.Perform("/v1/deposit", url.Values{"participant": {participant}, "currency": {currency},
		"amount": {amount}, admin.TransferIDKey: {id}})
	return err
}

// Perform asks the leader for the operation at a route, in the name of the demo's operator.
func (c *Cluster) Perform(route string, request url.Values) (admin.Answer, error) {
	o := admin.At(route)
	if o.Recorded {
		request.Set("operator", demoOperator)
	}
	return c.client.Perform(c.Admin(), o, request)
}
