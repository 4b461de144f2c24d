// Package apikey makes and checks the API keys of REST and WebSocket clients.
//
// A client has a key, a passphrase and a secret. It sends the key and the passphrase with each
// request, and signs the request with the secret. The replicated state has a random salt and a
// digest of the passphrase. The secret is derived from the salt and the passphrase, so a replica
// can compute it only while it has a request, and no file has it
// (docs/decisions/0038-keys-and-funds.md).
//
//	c := apikey.New("FIRM1")     // show c once, and propose c.Record(true, 1000)
//	key := table.Find(c.Key)     // at any replica
//	secret, ok := key.Secret(c.Passphrase)
package apikey

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash"
	"strings"
	"sync"

	"exchange/book"
)

// Credentials are what a client needs. Secret is in base64.
type Credentials struct {
	Participant string `json:"participant"`
	Key         string `json:"key"`
	Secret      string `json:"secret"`
	Passphrase  string `json:"passphrase"`
	// Hash is what the state keeps in place of the secret and the passphrase.
	Hash string `json:"-"`
}

// New makes random credentials.
func New(participant string) Credentials { return FromSeed(participant, rand.Text()+rand.Text()) }

// FromSeed makes the same credentials for the same seed. A seed must be random, with at least 128
// bits: the digest of a passphrase is quick to compute.
func FromSeed(participant, seed string) Credentials {
	part := func(name string) []byte { return derive([]byte(seed), name, participant) }
	salt, passphrase := part("salt")[:hashBytes], hex.EncodeToString(part("passphrase")[:20])
	return Credentials{
		Participant: participant, Key: hex.EncodeToString(part("key")[:16]), Passphrase: passphrase,
		Secret: base64.StdEncoding.EncodeToString(derive(salt, "secret", passphrase)),
		Hash:   hashFormat + hex.EncodeToString(salt) + hex.EncodeToString(derive(salt, "digest", passphrase)[:hashBytes]),
	}
}

// A hash is hashFormat, and then the salt and the digest in hex, each of hashBytes.
const (
	hashFormat = "1:"
	hashBytes  = 32
)

// derive gives 64 bytes for a purpose. They tell nothing about the bytes for another purpose.
func derive(key []byte, purpose, text string) []byte {
	return deriveWith(hmac.New(sha512.New, key), purpose, text)
}

// deriveWith is derive with an HMAC that has the key. It leaves that as it was.
func deriveWith(mac hash.Hash, purpose, text string) []byte {
	defer mac.Reset()
	b := append(append(append(make([]byte, 0, sha512.Size), purpose...), ':'), text...)
	mac.Write(b)
	return mac.Sum(b[:0])
}

// Record is the record that adds the key.
func (c Credentials) Record(trade bool, maxRate int) book.APIKeyChange {
	settings := Settings{Hash: c.Hash, Trade: trade, MaxRate: maxRate}
	return book.APIKeyChange{APIKey: book.APIKey{ID: c.Key, Participant: c.Participant, Settings: settings.Text()}}
}

// Settings are what the state keeps of a key, besides its id and its participant.
type Settings struct {
	Hash string `json:"hash"`
	// Trade is the right to enter and cancel orders. Every key may read.
	Trade bool `json:"trade,omitempty"`
	// MaxRate bounds the requests of a second at each replica; 0: no limit.
	MaxRate int    `json:"max_rate,omitempty"`
	Label   string `json:"label,omitempty"`
	// ExactPages gives each page of a REST list, except the last, exactly the requested size.
	ExactPages bool `json:"exact_pages,omitempty"`
}

// Text is the Settings of a book.APIKey.
func (s Settings) Text() string {
	text, _ := json.Marshal(s) // strings, numbers and bools cannot fail
	return string(text)
}

// Key is a key of the state. It is never changed.
type Key struct {
	ID, Participant string
	Settings
	// Credentials is the book.Command.Credentials of the key's requests.
	Credentials  int64
	stored       book.APIKey
	salt, digest []byte
	// macs are HMACs that have taken the salt, which is half of their work.
	macs sync.Pool
}

// Parse reads a key of the state.
func Parse(stored book.APIKey) (*Key, error) {
	k := &Key{ID: stored.ID, Participant: stored.Participant, Credentials: stored.Credentials(), stored: stored}
	if err := json.Unmarshal([]byte(stored.Settings), &k.Settings); err != nil {
		return nil, err
	}
	digits, known := strings.CutPrefix(k.Hash, hashFormat)
	both, err := hex.DecodeString(digits)
	if !known || err != nil || len(both) != 2*hashBytes {
		return nil, errors.New("the hash is not that of an API key")
	}
	k.salt, k.digest = both[:hashBytes], both[hashBytes:]
	return k, nil
}

// Secret gives the key's secret, if the passphrase is right.
func (k *Key) Secret(passphrase string) (secret []byte, ok bool) {
	mac, made := k.macs.Get().(hash.Hash)
	if !made {
		mac = hmac.New(sha512.New, k.salt)
	}
	defer k.macs.Put(mac)
	if !hmac.Equal(deriveWith(mac, "digest", passphrase)[:hashBytes], k.digest) {
		return nil, false
	}
	return deriveWith(mac, "secret", passphrase), true
}

// Sign gives the signature of a request, in base64. The target is the path with the query.
func Sign(secret []byte, timestamp, method, target string, body []byte) string {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(timestamp + method + target))
	mac.Write(body)
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
