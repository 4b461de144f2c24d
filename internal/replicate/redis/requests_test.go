package redis

import (
	"bufio"
	"slices"
	"strings"
	"testing"
)

// pieces passes the text in pieces of one length. It also returns how many commands were counted.
func pieces(text string, length int) (passed string, whole int) {
	var r requests
	var all []byte
	for len(text) > 0 || r.more {
		n := min(length, len(text))
		if r.more {
			n = 0
		}
		all = append(all, r.pass(nil, []byte(text[:n]))...)
		text, whole = text[n:], whole+r.whole
	}
	return string(all), whole
}

func command(words ...string) string { return string(appendCommand(nil, words...)) }

func refused(why string) string { return command("EVAL", refuse, "0", "ERR "+why) }

// However a client's commands are cut by the network, redis-server gets the same, without the
// refused ones.
func TestRequests(t *testing.T) {
	const same = "the same"
	ping, shutdown := command("PING"), refused("SHUTDOWN is refused: stop the replica instead")
	dir := refused("CONFIG SET is refused: dir is the replica's own, or unknown; see settings in its configuration")
	lost := " is refused: writes after redis.set_repl with REPL_NONE or REPL_AOF would be lost with the leader"
	for _, c := range []struct{ in, out string }{
		{command("SET", "key", "value"), same},
		{ping + command("GET", "a"), same},
		{command("SET", "key", strings.Repeat("x", 300)), same},
		{command("SET", "CONFIG", "SET"), same},
		{command("CONFIG", "GET", "save"), same},
		{command("config") + command("") + command("EVAL") + command("SCRIPT", "LOAD"), same},
		{
			command("SAV") + command("SAV", "E") + command("SAVE") + command("SAVE"),
			command("SAV") + command("SAV", "E") + strings.Repeat(refused("SAVE is refused: "+refusals["SAVE"]), 2),
		},
		{ping + command("config", "set", "dir", "1") + ping, ping + dir + ping},
		{command("config", "set", "Hz", "1") + ping, same},
		{"config set hz '1'\r\nGET b\n", command("config", "set", "hz", "1") + command("GET", "b")},
		{"config \"set\" dir /\r\n", dir},
		{ping + command("BLPOP", "b", "0") + ping, same},
		{
			command("MULTI") + command("DISCARD", "x") + command("CONFIG", "SET", "hz", "1"),
			command("MULTI") + command("DISCARD", "x") +
				command("CONFIG SET is refused: use a connection without a transaction or subscriptions"),
		},
		{command("shutdown", "nosave"), shutdown},
		{"\"\\x53HUTDOWN\"\r\n", shutdown},
		{"\v shut'down'\r\n", shutdown},
		{"*-1\r\n" + command("SHUTDOWN"), shutdown},
		{"*1\r.$8\r.SHUTDOWN..", shutdown},
		{command("SHUTDOWN\x00a"), refused("unknown command: its name has a NUL byte")},
		{command("ſhutdown"), same},
		{"\u00a0\r\n", command("\u00a0")},
		{`SET "a\n\"\q" 'b\'\n' ""` + "\r\n", command("SET", "a\n\"q", `b'\n`, "")},
		{"\r\n \t\r\n*0\r\nPING\r\n", ping},
		{"CLIENT REPLY SKIP\r\n\r\n" + ping, command("CLIENT", "REPLY", "SKIP") + "*0\r\n" + ping},
		{command("EVAL", "return 1", "0") + command("EVAL", "redis.set_repl(redis.REPL_ALL)", "0"), same},
		{command("EVAL", "redis.set_repl(redis.REPL_NONE)", "0"), refused("EVAL" + lost)},
		{command("FUNCTION", "LOAD", "REPLACE", "redis.set_repl(redis.REPL_AOF)"), refused("FUNCTION LOAD" + lost)},

		// A mistake reaches redis-server, which says so and closes the connection. Nothing follows.
		{ping + "*x\r\n" + command("SHUTDOWN"), ping + "*x\r\n"},
		{"*01\r\n" + ping, "*01\r\n"},
		{"*1\r\n:3\r\n" + ping, "*1\r\n:3\r\n"},
		{"*2\r\n$4\r\nPING\r\n$+1\r\na\r\n", "*2\r\n$4\r\nPING\r\n$+1\r\n"},
		{"*2\r\n$4\r\nSAVE\r\n$-1\r\n" + ping, "*1\r\n$-1\r\n"},
		{"GET \"a\"b\r\n" + ping, "\"\r\n"},
	} {
		if c.out == same {
			c.out = c.in
		}
		for length := 1; length <= len(c.in); length++ {
			if got, _ := pieces(c.in, length); got != c.out {
				t.Fatalf("%q in pieces of %d: %q, want %q", c.in, length, got, c.out)
			}
		}
	}
}

// An answer is exempt from waiting only if no script can have written it.
func TestScriptsAnswersWait(t *testing.T) {
	for in, waits := range map[string]bool{
		command("SET", "a", "1"): false, command("evalsha", "0", "0"): true, "fcall f 0\n": true, "JSON.SET a\n": true,
	} {
		for cut := range len(in) {
			var r requests
			r.pass(nil, []byte(in[:cut]))
			r.pass(nil, []byte(in[cut:]))
			if b := (batch{data: r.data, scripted: r.scripted}); b.waits([]byte("+QUEUED\r\n")) != waits {
				t.Fatalf("%q cut at %d: %+v", in, cut, b)
			}
		}
	}
}

func TestReread(t *testing.T) {
	for in, want := range map[string]string{
		"GROUP g c STREAMS s >":                           "",
		"GROUP g c STREAMS":                               "",
		"GROUP g c STREAMS s 0":                           "XREADGROUP g c 1000000000 s 0",
		"count 2 group g c noack block 1 streams s t > 5": "XREADGROUP g c 2 t 5",
	} {
		if got := strings.Join(reread(strings.Fields("XREADGROUP "+in)), " "); got != want {
			t.Errorf("%s: %q, want %q", in, got, want)
		}
	}
}

// FuzzRequests checks, with the reader of answers as a second parser, that redis-server gets as
// many commands as were counted, and no refused one. How the bytes are cut makes no difference.
func FuzzRequests(f *testing.F) {
	for _, seed := range []string{
		command("CONFIG", "SET", "hz", "1") + "PING\r\n", "*-1\r\nshutdown\r\n", "client \"kill\" 'a\\'' \"\\x41\"\n",
		command("MULTI") + command("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", "0") + command("EXEC"),
		command("EVAL", "return 1", "0") + command("SUBSCRIBE", "a") + "*1\r\n$x\r\n",
		command("HELLO", "3") + command("SENTINEL", "masters"),
	} {
		f.Add(seed, uint8(3))
	}
	f.Fuzz(func(t *testing.T, in string, length uint8) {
		if len(in) > maxLine {
			return
		}
		out, whole := pieces(in, int(length)+1)
		if atOnce, n := pieces(in, len(in)); atOnce != out || n != whole {
			t.Fatalf("in pieces %q (%d), at once %q (%d)", out, whole, atOnce, n)
		}
		var c caller
		if screened := c.screen([]byte(in)); string(screened)+string(c.held) != in {
			t.Fatalf("%q is screened as %q and %q", in, screened, c.held)
		}
		if strings.Count(out, "\r") != strings.Count(out, "\r\n") {
			return // the second parser knows the usual line ends only
		}
		commands := bufio.NewReader(strings.NewReader(out))
		for range whole {
			for next, _ := commands.Peek(4); string(next) == "*0\r\n"; next, _ = commands.Peek(4) {
				_, _ = commands.Discard(4) // an empty command is not counted
			}
			words, err := readCommand(commands)
			if err != nil {
				t.Fatalf("%q has fewer than %d commands: %v", out, whole, err)
			}
			names := []string{upper([]byte(words[0]))}
			if len(words) > 1 {
				names = append(names, names[0]+" "+upper([]byte(words[1])))
			}
			if slices.ContainsFunc(names, func(name string) bool { return refusals[name] != "" }) &&
				!strings.Contains(words[0], " ") {
				t.Fatalf("%q reaches the server", words)
			}
		}
	})
}
