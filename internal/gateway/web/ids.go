package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"regexp"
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

func accountID(participant, currency string) string {
	return string(appendNameID(nil, participant+"\x00"+currency))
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
	plain := func(id string) string { return strings.ReplaceAll(id, "-", "") }
	return c.id == currency || strings.EqualFold(plain(c.id), plain(accountID(c.key.Participant, currency)))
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
