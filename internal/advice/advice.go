// Package advice completes the commands that messages suggest. The author of a message does not
// know how its reader reaches the cluster, and writes "run exchange admin resume". Without flags,
// that command would fail, or act on a demo. So the program that prints the message adds its own:
//
//	advice.Target{Config: "-c replica-1.toml"}.Complete("run exchange admin resume")
package advice

import (
	"cmp"
	"io"
	"regexp"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/cli/shell"
)

// Target has the flags that name a cluster, as a shell takes them. At most one of Config, Dir and
// HTTP is set.
type Target struct {
	Config string // -c, which all commands take
	Dir    string // --dir of a demo
	HTTP   string // --http
	Login  string // the flags for an operator and for TLS
}

var (
	// suggested matches the name of a command. Its words may be on two lines of a terminal.
	suggested = regexp.MustCompile(`\bexchange\s+(?:(status|recover|doctor|found)\b|admin\s+([a-z-]+)(?:\s+([a-z-]+))?)`)
	// clauseEnd matches the first text that cannot be one of the command's arguments.
	clauseEnd   = regexp.MustCompile("[.,;:]\\s|[`\")]|\\sexchange\\s|$")
	hasTarget   = regexp.MustCompile(`\s(-c|--config|--dir|--http|--help)\b`)
	placeholder = regexp.MustCompile(`^\s+-c\s+FILE\b`)
)

// Complete adds the target's flags to each command in a text that names no cluster.
func (t Target) Complete(text string) string {
	if !strings.Contains(text, "exchange") {
		return text
	}
	var done strings.Builder
	// masked is always as long as the rest of the text.
	for masked := shell.Mask(text); masked != ""; masked = masked[len(masked)-len(text):] {
		end, flags := t.next(masked)
		done.WriteString(text[:end])
		text = text[end:]
		rest := placeholder.ReplaceAllString(masked[end:], "")
		if flags != "" && !hasTarget.MatchString(rest[:clauseEnd.FindStringIndex(rest)[0]]) {
			done.WriteString(" " + flags)
			text = text[len(text)-len(rest):]
		}
	}
	return done.String()
}

// next returns the end of the first command's name, and the flags for that command.
func (t Target) next(text string) (end int, flags string) {
	at := suggested.FindStringSubmatchIndex(text)
	if at == nil {
		return len(text), ""
	}
	word := func(n int) string { return text[max(at[2*n], 0):max(at[2*n+1], 0)] }
	all := strings.TrimSpace(cmp.Or(t.Config, t.Dir, t.HTTP) + " " + t.Login)
	if word(1) != "status" && t.HTTP != "" && t.Login == "" {
		all = "-c FILE" // An address alone gives no right to administer.
	}
	switch {
	case word(1) == "status":
		return at[1], all
	case word(1) == "recover":
		return at[1], cmp.Or(t.Config, t.Dir, "-c FILE")
	case word(1) != "" && t.Dir == "":
		return at[1], cmp.Or(t.Config, "-c FILE")
	case admin.At("/v1/"+word(2)+"/"+word(3)) != nil:
		return at[1], all
	case admin.At("/v1/"+word(2)) != nil:
		return at[5], all
	}
	return at[1], ""
}

// Writer returns a writer that completes each text before it passes it on.
func (t Target) Writer(out io.Writer) io.Writer {
	if f, is := out.(file); is {
		return struct {
			writer
			file
		}{writer{t, out}, f}
	}
	return writer{t, out}
}

// file is the method by which a command finds out whether it prints to a terminal.
type file interface{ Fd() uintptr }

type writer struct {
	target Target
	out    io.Writer
}

func (w writer) Write(text []byte) (int, error) {
	if _, err := w.out.Write([]byte(w.target.Complete(string(text)))); err != nil {
		return 0, err
	}
	return len(text), nil
}
