package cluster

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"slices"

	"exchange/internal/config"
	"exchange/internal/logon"
)

// Target is the exchange's CompID in the sample market.
const Target = "EXCHANGE"

// Numbers of the sample market: its own traders', and those left free for clients from outside.
const (
	SampleTraders = 16 // sessions TRADER1 …, of which --traders says how many are used
	FreeSessions  = 8  // CLIENT1 …; the orders of the last two are cancelled when they stay away
	// OUCHTraders are the accounts OT1 …, FreeAccounts OUCH1 … for clients from outside.
	OUCHTraders  = 8
	FreeAccounts = 4
)

// LoadFirm is the firm that the sample OUCH traders may name in orders.
const LoadFirm = "LOAD"

// ActiveSymbols are traded by the sample traders; IdleSymbols are left alone by them.
var (
	ActiveSymbols = []string{"ABC", "DEF", "GHI", "JKL"}
	IdleSymbols   = []string{"XYZ1", "XYZ2", "XYZ3", "XYZ4"}
)

// SampleMarket fills in instruments, participants and sessions of the demo. The passwords are made
// for this run. The participants have no funds, and trade on credit beside those that have some.
func SampleMarket(c *config.Config) {
	c.Instruments = nil
	for _, s := range append(append([]string(nil), ActiveSymbols...), IdleSymbols...) {
		c.Instruments = append(c.Instruments, config.NewInstrument(s, "0.01", 1))
	}
	c.Participants, c.FIXSessions, c.OUCHAccounts = nil, nil, nil
	add := func(sender, firm string) {
		c.Participants = append(c.Participants, firm)
		secret := password()
		c.FIXSessions = append(c.FIXSessions, config.FIXSession{
			Sender: sender, Target: Target, Participant: firm, Username: sender, Password: secret, MayReset: true,
			PasswordHash: logon.HashPassword(secret, logon.PassingHashCost),
		})
	}
	for i := 1; i <= SampleTraders; i++ {
		add(fmt.Sprintf("TRADER%d", i), fmt.Sprintf("FIRM%d", i))
	}
	for i := 1; i <= FreeSessions; i++ {
		add(fmt.Sprintf("CLIENT%d", i), fmt.Sprintf("OUTSIDE%d", i))
		c.FIXSessions[len(c.FIXSessions)-1].CancelOnDisconnect = i > FreeSessions-2
	}
	account := func(kind string, count int, firms ...string) {
		for i := 1; i <= count; i++ {
			name := fmt.Sprintf("%s%d", kind, i)
			c.Participants = append(c.Participants, "OF"+name)
			c.OUCHAccounts = append(c.OUCHAccounts, config.OUCHAccount{Username: name, Password: password()[:logon.OUCHPasswordLen], Participant: "OF" + name, Firms: firms})
		}
	}
	account("OT", OUCHTraders, LoadFirm)
	account("OUCH", FreeAccounts)
	c.ParticipantLimits = map[string]config.ParticipantLimits{}
	for _, name := range c.Participants {
		c.ParticipantLimits[name] = config.ParticipantLimits{WithoutCover: true}
	}
}

// demoOperator logs in at a demo's ports admin.
const demoOperator = "demo"

func (c *Cluster) addOperator() {
	c.operator = &Account{demoOperator, cmp.Or(c.claim.Passwords[demoOperator], password())}
	if c.options.Seed != "" {
		c.operator.Password = SeededPassword(c.options.Seed, "operator "+demoOperator)
	}
	others := slices.DeleteFunc(slices.Clone(c.base.Operators), func(o config.Operator) bool { return o.Name == demoOperator })
	c.base.Operators = append(others, config.Operator{Name: demoOperator,
		PasswordHash: RepeatableHash(demoOperator, c.operator.Password)})
}

// SeededPassword returns the password that follows from a seed and a name. It fits OUCH too, and it
// tells nothing about the seed or about another name's password.
func SeededPassword(seed, name string) string {
	mac := hmac.New(sha256.New, []byte(seed))
	mac.Write([]byte("password:" + name))
	return base32.StdEncoding.EncodeToString(mac.Sum(nil))[:logon.OUCHPasswordLen]
}

// RepeatableHash returns the hash of a FIX session's or an operator's password. It is the same at
// each start, because another hash would count as a change of the password.
func RepeatableHash(name, password string) string {
	return logon.RepeatableHash("demo's "+name, password)
}

func password() string { return rand.Text()[:12] }
