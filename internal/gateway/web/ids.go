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

// Typed libraries declare the ids of profiles and accounts as UUIDs. Here they follow from names,
// so they are equal at all replicas, and outlast a restore.

// appendNameID appends a UUID of version 8 that is made from a name.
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

// transferUUID returns the operator's id of a transfer if that is a UUID, or else one made from it.
func transferUUID(id string) string {
	if _, bad := parseOrderID(id); bad == nil && len(id) == len(orderIDForm) {
		return id
	}
	return string(appendNameID(nil, "\x00"+id))
}

// namesAccount reports whether the id in a path is that of an account, or its currency.
func (c *call) namesAccount(currency string) bool {
	plain := func(id string) string { return strings.ReplaceAll(id, "-", "") }
	return c.id == currency || strings.EqualFold(plain(c.id), plain(accountID(c.key.Participant, currency)))
}

var escape = regexp.MustCompile(`%[[:xdigit:]]{2}`)

// unescaped decodes the id in a path. A % that begins no escape stands for itself.
func unescaped(id string) string {
	return escape.ReplaceAllStringFunc(id, func(text string) string {
		plain, _ := url.PathUnescape(text) // it is valid
		return plain
	})
}

// asTyped undoes the escapes that an HTTP library adds to a target after its caller has signed it.
// With them or without, a target means the same.
var asTyped = strings.NewReplacer("%3C", "<", "%3E", ">", "%5B", "[", "%5D", "]", "%5E", "^", "%60", "`",
	"%7B", "{", "%7C", "|", "%7D", "}")

// signs reports whether a request's signature is that for a target.
func (s *signed) signs(secret []byte, target string) bool {
	return hmac.Equal([]byte(apikey.Sign(secret, s.timestamp, s.method, target, []byte(s.body))), []byte(s.signature))
}
