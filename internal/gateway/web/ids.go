package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"exchange/internal/apikey"
)

// Statically typed client libraries require the ids of profiles and accounts to be UUIDs. The
// gateway derives these UUIDs from names, so they are the same at all replicas and after a restore.

// appendNameID appends a version 8 UUID that is derived from the SHA-256 hash of a name.
func appendNameID(dst []byte, name string) []byte {
	sum := sha256.Sum256([]byte(name))
	sum[6], sum[8] = sum[6]&0x0f|0x80, sum[8]&0x3f|0x80
	for _, part := range [...][]byte{sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16]} {
		dst = append(hex.AppendEncode(dst, part), '-')
	}
	return dst[:len(dst)-1]
}

func profileID(participant string) string { return string(appendNameID(nil, participant)) }

func accountName(participant, currency string) string { return participant + "\x00" + currency }

func accountID(participant, currency string) string {
	return string(appendNameID(nil, accountName(participant, currency)))
}

// transferUUID returns the UUID under which clients see a transfer. If the id that the operator
// gave the transfer is a UUID, that id is used. Otherwise a UUID is derived from the id.
func transferUUID(id string) string {
	if _, bad := parseOrderID(id); bad == nil && len(id) == len(orderIDForm) {
		return id
	}
	return string(appendNameID(nil, "\x00"+id))
}

// namesAccount reports whether the request's path names the client's account in the given currency,
// either by the account's UUID or by the currency's name.
func (c *call) namesAccount(currency string) bool {
	return c.id == currency || strings.EqualFold(withoutDashes(c.id), withoutDashes(accountID(c.key.Participant, currency)))
}

func withoutDashes(id string) string { return strings.ReplaceAll(id, "-", "") }

// accountAmong returns the currency of the account in the request's path, if a product has it. A
// UUID cannot be turned back into its currency, and deriving those of all currencies takes long.
// So the gateway keeps the first byte of each, which leaves one currency in 256 to try.
func (g *Gateway) accountAmong(all *products, c *call) (currency string, found bool) {
	if all.hasCurrency(c.id) {
		return c.id, true
	}
	id, err := hex.DecodeString(withoutDashes(c.id))
	if err != nil || len(id) == 0 {
		return "", false
	}
	kept, _ := g.accountMarks.Load(c.key.Participant)
	marks, _ := kept.([]byte)
	if len(marks) < len(all.currencies) {
		marks = slices.Clip(marks)
		for _, currency := range all.currencies[len(marks):] {
			marks = append(marks, sha256.Sum256([]byte(accountName(c.key.Participant, currency)))[0])
		}
		g.accountMarks.Store(c.key.Participant, marks)
	}
	for i, currency := range all.currencies {
		if marks[i] == id[0] && c.namesAccount(currency) {
			return currency, all.hasCurrency(currency)
		}
	}
	return "", false
}

var escape = regexp.MustCompile(`%[[:xdigit:]]{2}`)

// unescaped decodes the percent escapes in an id from a path. It keeps a % that begins no valid
// escape.
func unescaped(id string) string {
	return escape.ReplaceAllStringFunc(id, func(text string) string {
		// PathUnescape cannot fail, because the pattern matches only valid escapes.
		plain, _ := url.PathUnescape(text)
		return plain
	})
}

// asTyped removes the escapes that some HTTP libraries add to a URL after the client has signed it.
// This is safe, because these escapes do not change the URL's meaning.
var asTyped = strings.NewReplacer("%3C", "<", "%3E", ">", "%5B", "[", "%5D", "]", "%5E", "^", "%60", "`",
	"%7B", "{", "%7C", "|", "%7D", "}")

// signs reports whether the request's signature is valid for the given target (path and query).
func (s *signed) signs(secret []byte, target string) bool {
	return hmac.Equal([]byte(apikey.Sign(secret, s.timestamp, s.method, target, []byte(s.body))), []byte(s.signature))
}
