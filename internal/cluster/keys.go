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

// makeKeys makes the keys of Options.APIKeys. A demo that continues gets those that it had.
func (c *Cluster) makeKeys(had string) {
	c.keySeed = cmp.Or(c.options.Seed, had, rand.Text()+rand.Text())
	for _, participant := range c.options.APIKeys {
		c.keys = append(c.keys, c.KeyOf(participant))
	}
	if c.keysPending.Store(len(c.keys) > 0); c.options.lasts() {
		c.claim.Passwords[keySeed] = c.keySeed
	}
}

// KeyOf returns a participant's key, which is the same in a demo that continues. AddKey adds it.
func (c *Cluster) KeyOf(participant string) apikey.Credentials {
	return apikey.FromSeed(participant, c.keySeed)
}

// KeysAdded lets cluster.json name the leader. Programs wait for that, and then use the keys.
func (c *Cluster) KeysAdded() error {
	c.keysPending.Store(false)
	return c.describe()
}

// AddKey adds an API key with the right to trade, and without a rate limit. It is safe to repeat.
func (c *Cluster) AddKey(key apikey.Credentials) error {
	return c.perform("/v1/key/add", url.Values{"participant": {key.Participant}, "key": {key.Key},
		reference.PasswordKey: {key.Hash}, "max_rate": {"0"}})
}

// Deposit books a deposit, once for each id.
func (c *Cluster) Deposit(participant, currency, amount, id string) error {
	return c.perform("/v1/deposit", url.Values{"participant": {participant}, "currency": {currency}, "amount": {amount},
		admin.TransferIDKey: {id}})
}

func (c *Cluster) perform(route string, request url.Values) error {
	request.Set("operator", demoOperator)
	_, err := Perform(c.HTTP(), admin.At(route), request)
	return err
}
