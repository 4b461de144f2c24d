package config

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"strings"
)

// SharedSettings hashes the settings that must be the same at every replica, by their names in the
// configuration. Whoever leads goes by its own: with another list of accounts it would refuse a
// client that its predecessor knew, or take one without a password.
//
// The hashed text has every key and comment of an empty Config. A key that is added there, or a
// comment that is changed, makes replicas of two versions report different settings: give a new
// key omitempty, and add a changed comment to formerComments.
func (c *Config) SharedSettings() map[string]string {
	plan := c.Schedule()
	hashes := map[string]string{"day": plan.Hash()}
	for name, part := range map[string]Config{
		"instruments": {Instruments: c.Instruments}, "participants": {Participants: c.Participants},
		"fix_sessions": {FIXSessions: c.FIXSessions}, "ouch_accounts": {OUCHAccounts: c.OUCHAccounts},
		"durability": {Durability: c.Durability},
	} {
		text, err := part.Encode()
		if err != nil {
			continue // this part is not compared
		}
		sum := sha256.Sum256([]byte(formerComments.Replace(string(text))))
		hashes[name] = fmt.Sprintf("%x", sum[:8])
	}
	if !c.HasSchedule() {
		delete(hashes, "day")
	}
	return hashes
}

// formerComments has each comment that was changed, and then its text in version 0.1.0.
var formerComments = strings.NewReplacer(
	"Allows FIX, OUCH and orders over REST without TLS on addresses that other hosts can reach. Others on the network can then read passwords and orders.",
	"Allows FIX and OUCH without TLS on addresses that other hosts can reach. Others on the network can then read passwords and orders.",
	"Has no effect: all replicas run the same book. It is accepted for older files.",
	"Id of the replica whose book runs without assembly, so that the comparison of states between replicas checks the assembly too. 0: the last of three or more members; -1: none.",
	"The instruments. Symbols of at most 20 characters. Further keys: reference_price, base, quote, feed_symbol, price_decimals, quantity_decimals.",
	"The instruments. Symbols of at most 8 characters; ticks with at most 4 decimals.",
	"Smallest quantity step: a whole number, or a decimal like '0.001'.",
	"Smallest quantity step, shares.",
)

// Differing names the settings in which two configurations differ: lists as a whole, and those of a
// table each, like limits.orders.
func Differing(a, b *Config) []string {
	return differingFields(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem(), "")
}

func differingFields(a, b reflect.Value, table string) (names []string) {
	for i := range a.NumField() {
		field := a.Type().Field(i)
		key, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		switch {
		case key == "-" || key == "":
		case field.Type.Kind() == reflect.Struct:
			names = append(names, differingFields(a.Field(i), b.Field(i), key+".")...)
		case same(a.Field(i), b.Field(i)):
		default:
			names = append(names, table+key)
		}
	}
	return names
}

// same compares two settings; an empty list is as good as none.
func same(a, b reflect.Value) bool {
	return a.Kind() == reflect.Slice && a.Len()+b.Len() == 0 || reflect.DeepEqual(a.Interface(), b.Interface())
}
