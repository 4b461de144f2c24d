package daemon

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"exchange/internal/advice"
	"exchange/internal/cli/journald"
	"exchange/internal/cli/shell"
	"exchange/internal/cli/textfile"
	"exchange/internal/config"
	"exchange/internal/replicaapi"

	"github.com/rs/zerolog"
)

// logFormats are the values of --log-format.
const (
	logAuto = "auto" // text on a terminal, otherwise JSON
	logJSON = "json"
	logText = "text"
)

// openLog makes the log on standard error. Whoever reads it may be slow, or gone: neither may delay
// or end the replica, so a goroutine of its own writes the lines, and formats them.
func openLog(o *Options, level string) (log zerolog.Logger, end func(), err error) {
	var out io.Writer = struct{ io.Writer }{os.Stderr}
	switch o.LogFormat {
	case logJSON:
	case logAuto, logText:
		if o.LogFormat == logText || o.Terminal {
			out = textLog(out, !o.Colour)
		}
	default:
		return log, nil, fmt.Errorf("--log-format: %q; choose one of: %s, %s, %s", o.LogFormat, logAuto, logJSON, logText)
	}
	if journald.Reads(os.Stderr) {
		out = prioritized{journal: os.Stderr, lines: out}
	}
	zerolog.TimeFieldFormat = time.RFC3339Nano
	setLogLevel(level)
	lines := newLogQueue(adviceFor(o.File).Writer(out), logLines)
	return zerolog.New(lines).With().Timestamp().Logger(), lines.close, nil
}

// prioritized writes the priority of each JSON line to systemd's journal, and then passes the line
// to the writer that formats it for the same stream.
type prioritized struct{ journal, lines io.Writer }

func (p prioritized) Write(line []byte) (int, error) {
	level, _, _ := bytes.Cut(bytes.TrimPrefix(line, []byte(`{"level":"`)), []byte(`"`))
	priority := journald.Error
	switch string(level) {
	case "trace", "debug":
		priority = journald.Debug
	case "info":
		priority = journald.Info
	case "warn":
		priority = journald.Warning
	}
	if _, err := io.WriteString(p.journal, priority); err != nil {
		return 0, err
	}
	return p.lines.Write(line)
}

// adviceFor returns the flag that the commands in the log need. A line is JSON when it gets the
// flag, so the flag is escaped.
func adviceFor(file string) advice.Target {
	quoted, _ := json.Marshal("-c " + shell.Path(file)) // encoding a string cannot fail
	return advice.Target{Config: string(quoted[1 : len(quoted)-1])}
}

// textLog writes lines for people. What came from others cannot control the terminal.
func textLog(out io.Writer, plain bool) io.Writer {
	return zerolog.ConsoleWriter{
		Out: out, NoColor: plain, TimeFormat: "15:04:05.000",
		FormatMessage: func(message any) string {
			if message == nil {
				return ""
			}
			return textfile.Printable(fmt.Sprint(message))
		},
	}
}

// setLogLevel sets from which level on lines are written; it was checked with the configuration.
func setLogLevel(level string) {
	if l, err := zerolog.ParseLevel(level); err == nil {
		zerolog.SetGlobalLevel(l)
	}
}

// logStart says which program begins with which addresses.
func logStart(log zerolog.Logger, cfg *config.Config) {
	b := replicaapi.ThisBuild()
	line := log.Info().Str("cluster", cfg.Cluster).Str("version", b.Version).Str("revision", b.Revision).Str("go", b.Go).
		Int("pid", os.Getpid()).Str("dir", cfg.Dir)
	addresses := line.CreateDict()
	for _, a := range cfg.Addresses() {
		addresses.Str(a.Setting, a.Address)
	}
	line.Dict("addresses", addresses).Msg("replica begins")
}

// logLines is how many lines of the log wait for who reads it; beyond that the oldest are dropped.
const logLines = 4096

// logPatience is how long a replica that has stopped waits for who reads its log.
const logPatience = 2 * time.Second

// endsWithin calls something that may wait for somebody else; false: it still does.
func endsWithin(patience time.Duration, f func()) bool {
	done := make(chan struct{})
	go func() {
		f()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-time.After(patience):
		return false
	}
}
