//go:build long

package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// cacheCommands makes the random commands of one client, for keys that no other client uses. It
// leaves out what cmd/replicate/differences.md lists, and what a plain memcached 1.6.18
// answers by chance:
//
//   - It counts in place only if no unsent answer has the item, and a get with a key that is too
//     long discards all unsent answers. So mn, which sends them, precedes these commands.
//   - It reads beyond a counter of white space alone, or of 2^63 or more.
type cacheCommands struct {
	*rand.Rand
	keys  []string
	began int64 // Unix time
	// touched keys have a new id in the replicated server only.
	touched map[string]bool
}

// cacheExpiryStep is so long that the duration of a test does not matter. All expiries are
// multiples of it, from the test's beginning.
const cacheExpiryStep = 200_000

func newCacheCommands(seed uint64, client int, began int64) *cacheCommands {
	g := &cacheCommands{Rand: rand.New(rand.NewPCG(seed, uint64(client))), began: began, touched: map[string]bool{}}
	for _, odd := range []string{
		"", "a", "b", "\u00a0", "\u3000x", "\u0085", "\t", "\rx", "\r", "\v\f", "\x01\x7f", "\xff\x80", "%41+=", "%s",
	} {
		g.keys = append(g.keys, fmt.Sprint("key", client, odd))
	}
	g.keys = append(g.keys, fmt.Sprintf("%0250d", client), fmt.Sprintf("\x80%d", client))
	return g
}

func (g *cacheCommands) oneOf(all ...string) string { return all[g.IntN(len(all))] }
func (g *cacheCommands) oneIn(n int) bool           { return g.IntN(n) == 0 }

func (g *cacheCommands) key() string {
	switch g.IntN(80) {
	case 0:
		return strings.Repeat("k", 251)
	case 1:
		return g.keys[0] + "\x00b"
	}
	return g.oneOf(g.keys...)
}

func (g *cacheCommands) touchedKey() string {
	key := g.key()
	read, _, _ := strings.Cut(key, "\x00")
	g.touched[read], g.touched[strings.TrimSuffix(read, "\r")] = true, true
	return key
}

// cacheIDOf stands for the id that a server gave for the key after the previous batch.
func cacheIDOf(key string) string { return fmt.Sprintf("<id of %x>", key) }

func (g *cacheCommands) id(key string) string {
	if g.touched[key] || len(key) > 250 || strings.Contains(key, "\x00") || g.oneIn(4) {
		return g.oneOf("0", "999999999999", "18446744073709551615", "18446744073709551616", "x")
	}
	return cacheIDOf(key)
}

func (g *cacheCommands) expiry() string {
	switch g.IntN(12) {
	case 0:
		return g.oneOf("-1", "-100", "2592001", "1000000000", "4294967295", "4294967296", "+0", "x", "99999999999999999999")
	case 1, 2:
		return fmt.Sprint(g.began + cacheExpiryStep*(1+g.Int64N(30)))
	case 3, 4, 5:
		return fmt.Sprint(cacheExpiryStep * (1 + g.IntN(12)))
	}
	return "0"
}

func (g *cacheCommands) flags() string {
	if g.oneIn(10) {
		return g.oneOf("4294967295", "4294967296", "4294967297", "-1", "-0", "+7", "007", "7\tx", "0x10", "1.5", "1_0")
	}
	return g.oneOf("0", "0", "1", "65536")
}

func (g *cacheCommands) delta() string {
	if g.oneIn(10) {
		return g.oneOf("0", "+2", "-1", "-0", "4294967296", "18446744073709551616", "x", "1x", "1\t")
	}
	return fmt.Sprint(g.IntN(120))
}

// value is short. With numbers it may be a counter.
func (g *cacheCommands) value(numbers bool) string {
	switch n := g.IntN(10); {
	case n < 4 && numbers:
		return g.oneOf("0", "9", "10", "100", "007", "+5", " 12", "12 ", "3 x", "4\x00x", "5\r\n", "99999999999999999999")
	case n < 6:
		return g.oneOf("", "x\r\n", "END\r\n", "mn", "x\r\nmn\r\n", "x\x00", "VALUE x 0 1")
	}
	b := []byte{'x'}
	for range g.IntN(200) {
		b = append(b, byte(g.Uint32()))
	}
	return string(b)
}

// block returns a data block and its announced size, which is sometimes wrong.
func (g *cacheCommands) block(numbers bool) (size, block string) {
	value := g.value(numbers)
	if g.oneIn(40) {
		value = "xyz" + value
		return fmt.Sprint(len(value) + g.IntN(6) - 3), value + "\r\n\r\nmn\r\n"
	}
	return g.oneOf("", "", "", "+", "0") + strconv.Itoa(len(value)), value + "\r\n"
}

// line joins words, and sometimes spoils them.
func (g *cacheCommands) line(words ...string) string {
	junk := g.oneOf("x", "noreply", "\t", "\xff", "--1", "z\x00z")
	switch n := g.IntN(60); {
	case n == 0:
		words = words[:len(words)-1]
	case n == 1:
		words = append(words, junk)
	case n == 2 && len(words) > 2:
		words[2+g.IntN(len(words)-2)] = junk
	case n == 3 && len(words) < 20: // a long unknown command ends the connection
		words[0] = strings.ToUpper(words[0])
	case n == 4:
		return " " + strings.Join(words, "  ") + " \r\n"
	case n == 5:
		return strings.Join(words, " ") + "\n"
	}
	return strings.Join(words, " ") + "\r\n"
}

func (g *cacheCommands) quietLine(words ...string) string {
	if g.oneIn(5) {
		words = append(words, "noreply")
	}
	return g.line(words...)
}

func (g *cacheCommands) next() string {
	switch n := g.IntN(100); {
	case n < 24:
		return g.storage()
	case n < 44:
		return g.retrieval()
	case n < 52:
		return "mn\r\n" + g.quietLine(g.oneOf("incr", "decr"), g.key(), g.delta())
	case n < 55:
		return g.quietLine("touch", g.touchedKey(), g.expiry())
	case n < 58:
		return g.quietLine(append([]string{"delete", g.key()}, strings.Fields(g.oneOf("", "", "0", "5"))...)...)
	case n < 96:
		return g.meta()
	case g.oneIn(100):
		return g.large()
	}
	return g.oneOf("", " ", "x", "gex a", "mx", "mn x", "version", "version noreply", "verbosity 0", "verbosity 0 noreply",
		"verbosity", "verbosity x", "flush_all x", "flush_all x noreply", "flush_all 0 0 0", "stats nothing", "stats detail",
		"stats detail dump", "stats cachedump 63 1", "stats reset", "\x00get a", "gat 0", "ms", "ms x", "ms x -1") + "\r\n"
}

func (g *cacheCommands) storage() string {
	name, key := g.oneOf("set", "set", "set", "add", "replace", "append", "prepend", "cas"), g.key()
	size, block := g.block(!strings.HasSuffix(name, "pend"))
	words := []string{name, key, g.flags(), g.expiry(), size}
	if name == "cas" {
		words = append(words, g.id(key))
	}
	return g.quietLine(words...) + block
}

// large stores a value near a size at which something changes, in memcached or in the replica.
func (g *cacheCommands) large() string {
	key := g.oneOf(g.keys...)
	size := []int{16 << 10, 64 << 10, 1<<19 - 61 - len(key), 1<<20 - 61 - len(key)}[g.IntN(4)] + g.IntN(8) - 4
	line := g.oneOf("set %s 0 0 %d", "set %s 1 0 %d", "add %s 0 0 %d", "append %s 0 0 %d noreply", "ms %s %d", "ms %s %d MA q")
	return fmt.Sprintf(line+"\r\n%s\r\n", key, size, strings.Repeat("x", size))
}

func (g *cacheCommands) retrieval() string {
	words, key, keys := []string{g.oneOf("get", "gets")}, g.key, 1+g.IntN(4)
	if g.oneIn(6) {
		words, key = []string{g.oneOf("gat", "gats"), g.expiry()}, g.touchedKey
	} else if g.oneIn(200) {
		for n := range 20 + g.IntN(2000) {
			words = append(words, fmt.Sprint("missing:", n))
		}
	}
	for range keys {
		words = append(words, key())
	}
	return "mn\r\n" + g.line(words...)
}

func (g *cacheCommands) meta() string {
	name, key := g.oneOf("mg", "mg", "mg", "ms", "ms", "md", "ma", "ma"), g.key()
	all := []string{"c", "f", "k", "q", "s", "t", "u", "v", "Oabc", "Px", "Lx", "F" + g.flags(), "C" + g.id(key), "T" + g.expiry(),
		"D" + g.delta(), "J" + g.delta(), "M" + g.oneOf("I", "D", "+", "-", "i", "", "INCR")}
	if name == "ms" {
		all[len(all)-1] = "M" + g.oneOf("S", "E", "R", "A", "P", "A", "P", "s", "")
	}
	if name == "ma" {
		all = append(all, "N"+g.expiry())
	}
	if g.oneIn(20) {
		all[8] = "O" + strings.Repeat("o", 31+g.IntN(2))
	}
	g.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	flags := all[:g.IntN(9)]
	if g.oneIn(30) {
		flags = append(all[:g.IntN(len(all)+1)], g.oneOf("v", "S3", "Z", "\x7f"))
	}
	text := " " + strings.Join(flags, " ")
	switch {
	case name == "mg" && strings.Contains(text, " T"):
		g.touched[key] = true
	case name == "ma" && strings.Contains(text, " T"): // a plain server ignores T if the value grows
		room := fmt.Sprintf("mn\r\nappend %s 0 0 20 noreply\r\n%20s\r\n", key, "x")
		return room + "mn\r\n" + g.line(append([]string{name, key}, flags...)...)
	case name == "ms":
		size, block := g.block(!strings.Contains(text, " MA") && !strings.Contains(text, " MP"))
		return g.line(append([]string{name, key, size}, flags...)...) + block
	}
	return "mn\r\n" + g.line(append([]string{name, key}, flags...)...)
}
