package redis

import (
	"bytes"
	"maps"
	"slices"
	"strings"
)

// What the replica has to know about commands. It passes on all others without a look.

const useJournal = "set journal in the configuration, or --durability of a demo: it stores every write"

// refusals are commands that would change one replica's server only, or its role, by name and,
// where only some of a command's kinds are refused, the kind. Their answer is the reason.
var refusals = map[string]string{
	"SHUTDOWN":         "stop the replica instead",
	"REPLICAOF":        "replicate decides who leads",
	"SLAVEOF":          "replicate decides who leads",
	"FAILOVER":         "replicate decides who leads",
	"SYNC":             "the replicas are those of the configuration",
	"PSYNC":            "the replicas are those of the configuration",
	"REPLCONF":         "the replicas are those of the configuration",
	"DEBUG":            "it would change one replica only",
	"SAVE":             useJournal,
	"BGSAVE":           useJournal,
	"BGREWRITEAOF":     useJournal,
	"CONFIG REWRITE":   "use settings in the configuration of each replica",
	"ACL SETUSER":      "it would change one replica only; use settings in the configuration of each",
	"ACL DELUSER":      "it would change one replica only; use settings in the configuration of each",
	"ACL LOAD":         "it would change one replica only; use settings in the configuration of each",
	"ACL SAVE":         "use settings in the configuration of each replica",
	"MODULE LOAD":      "it would change one replica only; use settings in the configuration of each",
	"MODULE LOADEX":    "it would change one replica only; use settings in the configuration of each",
	"MODULE UNLOAD":    "it would change one replica only; use settings in the configuration of each",
	"CLIENT KILL":      "it could end the replica's own connections",
	"CLIENT PAUSE":     "it would stop the replica's own commands",
	"SCRIPT DEBUG":     "it would stop the server, or change a copy of it",
	"CLUSTER FAILOVER": "replicate decides who leads",
}

// dataless are commands whose answers tell nothing about data, so they need not wait for a
// decision. With them a client can log on, and find and end a script that never ends.
var dataless = map[string]bool{
	"AUTH": true, "HELLO": true, "SCRIPT KILL": true, "FUNCTION KILL": true, "FUNCTION STATS": true, "MULTI": true, "DISCARD": true,
}

// unusual are commands after which answers are no longer one for each command, or none at all.
var unusual = map[string]bool{
	"SUBSCRIBE": true, "PSUBSCRIBE": true, "SSUBSCRIBE": true, "UNSUBSCRIBE": true, "PUNSUBSCRIBE": true, "SUNSUBSCRIBE": true,
	"MONITOR": true, "QUIT": true, "CLIENT REPLY": true, "CLIENT TRACKING": true,
}

// mayWait are blocking commands. The answers to the commands before them do not.
var mayWait = map[string]bool{
	"BLPOP": true, "BRPOP": true, "BLMOVE": true, "BRPOPLPUSH": true, "BLMPOP": true, "BZPOPMIN": true, "BZPOPMAX": true, "BZMPOP": true,
	"XREAD": true, "XREADGROUP": true, "WAIT": true, "WAITAOF": true,
}

// scripts are commands that choose their own answers, so the text of an answer proves nothing.
var scripts = map[string]bool{
	"EVAL": true, "EVAL_RO": true, "EVALSHA": true, "EVALSHA_RO": true, "FCALL": true, "FCALL_RO": true,
}

// collected are the commands that are passed on only when so many of their words are there.
var collected = map[string]int{
	"EVAL": 2, "EVAL_RO": 2, "SCRIPT LOAD": 3, "FUNCTION LOAD": 4, "CONFIG SET": maxHeadWords + 1, "XREADGROUP": maxHeadWords + 1,
}

// named are all these commands, special their first words, and groups the first words of those that
// have two.
var named, special, groups = func() (named, special, groups map[string]bool) {
	named, special, groups = map[string]bool{}, map[string]bool{}, map[string]bool{}
	names := slices.AppendSeq([]string{"EXEC", "RESET"}, maps.Keys(refusals))
	names = slices.AppendSeq(names, maps.Keys(collected))
	for _, set := range []map[string]bool{dataless, unusual, mayWait, scripts} {
		names = slices.AppendSeq(names, maps.Keys(set))
	}
	for _, name := range names {
		first, _, two := strings.Cut(name, " ")
		named[name], special[first], groups[first] = true, true, groups[first] || two
	}
	return named, special, groups
}()

// specialName returns a command's name, with its second word where that matters; empty: nothing has
// to be known about the command.
func specialName(words [][]byte) string {
	var room [32]byte
	if len(words) == 0 || !special[string(appendUpper(room[:0], words[0][:min(len(words[0]), len(room))]))] {
		return ""
	}
	name := upper(words[0])
	if groups[name] && len(words) > 1 {
		name += " " + upper(words[1])
	}
	return name
}

// wantsWord tells whether the next word of a command has to be known.
func wantsWord(words [][]byte) bool {
	if len(words) == 0 {
		return true
	}
	name := specialName(words)
	return name != "" && (groups[name] || len(words) < collected[name])
}

// ofModule tells whether a name is like those of modules' commands, whose answers are unknown.
func ofModule(name []byte) bool { return bytes.IndexByte(name, '.') >= 0 }

// refusal is the reason why a command is refused; empty: it is not.
func (r *requests) refusal(name string, h *head) string {
	if h.long && (len(h.words) == 0 || groups[name]) {
		return "unknown command: its name is too long"
	}
	if !named[name] {
		return ""
	}
	// Depending on its hash table, redis-server takes such a name for the part before the NUL.
	if bytes.IndexByte(h.words[0], 0) >= 0 || strings.Contains(name, " ") && bytes.IndexByte(h.words[1], 0) >= 0 {
		return "unknown command: its name has a NUL byte"
	}
	why := refusals[name]
	switch {
	case name == "CONFIG SET":
		why = r.refuseSettings(h)
	case stopsReplication(scriptOf(name, h)):
		why = "writes after redis.set_repl with REPL_NONE or REPL_AOF would be lost with the leader"
	}
	if why == "" {
		return ""
	}
	return name + " is refused: " + why
}

// scriptOf returns the Lua text in a command, if it has one that is short enough to be collected.
func scriptOf(name string, h *head) []byte {
	switch name {
	case "EVAL", "EVAL_RO", "SCRIPT LOAD", "FUNCTION LOAD":
		if last := min(collected[name], h.count); last > strings.Count(name, " ")+1 && len(h.words) >= last {
			return h.words[last-1]
		}
	}
	return nil
}

func stopsReplication(script []byte) bool {
	has := func(text string) bool { return bytes.Contains(script, []byte(text)) }
	return has("set_repl") && (has(".REPL_NONE") || has(".REPL_AOF"))
}

// refuse is a script that answers with an error. So a refused command gets its answer in its place
// among the others, in whatever protocol the client has chosen.
const refuse = "return redis.error_reply(ARGV[1])"

// appendRefusal appends the command that stands for a refused one. A transaction would queue the
// script, and then execute its other commands. So there the reason is sent as the name of an
// unknown command, which makes redis-server discard the transaction at EXEC.
func appendRefusal(dst []byte, why string, inTransaction bool) []byte {
	if inTransaction {
		return appendCommand(dst, why)
	}
	return appendCommand(dst, "EVAL", refuse, "0", "ERR "+why)
}
