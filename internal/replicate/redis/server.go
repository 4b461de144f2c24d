package redis

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"exchange/internal/replicate/behind"
)

// server is the redis-server behind this replica. It keeps no files of its own: what is stored on
// disk is the replica's journal.
type server struct {
	*behind.Server
	secret string // password of ownUser, and what it must send to its master
	log    io.Writer

	version atomic.Pointer[version]
	room    atomic.Int64 // for connections of clients
}

// ownConnections is how many of the server's maxclients are kept for this process.
const ownConnections = 16

// ownUser is the name under which this process logs on.
const ownUser = "replicate"

// FindServer returns the path of the redis-server program.
func FindServer(program string) (string, error) {
	return behind.Find(cmp.Or(program, "redis-server"),
		"Debian and Ubuntu: apt install redis-server; Fedora: dnf install redis", "server under [redis]")
}

func startServer(cfg *Config) (*server, error) {
	program, err := FindServer(cfg.Server)
	if err != nil {
		return nil, err
	}
	cfg.Dir, err = filepath.Abs(cfg.Dir)
	if err != nil {
		return nil, err
	}
	if err := checkSettings(cfg.Settings); err != nil {
		return nil, err
	}
	s := &server{secret: rand.Text(), log: cfg.Log}
	s.Server, err = behind.Start(cfg.Dir, cfg.Log, strings.NewReader(s.configuration(cfg)), program, "-")
	if err != nil {
		return nil, err
	}
	if err := s.await(); err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

// await waits until a new process answers, and finds out what it is.
func (s *server) await() error {
	var c *connection
	err := s.Await(func() (err error) {
		c, err = s.connect()
		return err
	})
	if err != nil {
		return fmt.Errorf("%w; %s is needed", err, supported)
	}
	defer c.Close()
	answer, err := c.ask("INFO", "server", "clients")
	if err != nil {
		return err
	}
	info, _ := answer.(string)
	v, err := c.version(info)
	if err != nil {
		return err
	}
	if !v.tested() {
		fmt.Fprintf(s.log, "replicate: %v was never tested; %s is\n", v, supported)
	}
	s.version.Store(&v)
	most, _ := strconv.ParseInt(infoField(info, "maxclients"), 10, 64)
	s.room.Store(most - ownConnections)
	if most <= ownConnections {
		return fmt.Errorf("settings: maxclients is %d, and the replica needs %d connections itself; "+
			"raise it, or limit clients with max_clients", most, ownConnections)
	}
	return nil
}

// needed are the commands without which the replica cannot use its server.
var needed = strings.Fields("AUTH INFO ROLE REPLICAOF REPLCONF PSYNC PING SCRIPT FUNCTION MULTI EXEC SELECT")

// checkSettings refuses to hide a command that the replica needs, or that it has to recognise.
func checkSettings(settings []string) error {
	for line := range strings.Lines(strings.Join(settings, "\n")) {
		words, _ := splitLine([]byte(line))
		if len(words) != 3 || upper(words[0]) != "RENAME-COMMAND" {
			continue
		}
		switch name := upper(words[1]); {
		case slices.Contains(needed, name):
			return fmt.Errorf("settings: rename-command %s: the replica needs this command; "+
				"remove the line, and deny the command with a line `user`", name)
		case special[name] && len(words[2]) > 0:
			return fmt.Errorf("settings: rename-command %s: the replica has to recognise this command; "+
				`rename it to "", or deny it with a line `+"`user`", name)
		}
	}
	return nil
}

// configuration is what the server reads at its start. Later lines win, so the user's come first.
func (s *server) configuration(cfg *Config) string {
	// A damaged payload of RESTORE would crash every server that reads the key.
	lines := append([]string{"sanitize-dump-payload clients"}, cfg.Settings...)
	if cfg.Password != "" {
		lines = append(lines, "requirepass "+quote(cfg.Password))
	}
	return strings.Join(append(lines,
		"user "+ownUser+" on >"+s.secret+" ~* &* +@all",
		"dir "+quote(cfg.Dir), "port 0", "tls-port 0", "unixsocket "+behind.SocketName, "unixsocketperm 700",
		"daemonize no", "logfile \"\"", "loglevel warning",
		// The journal stores what has to be stored.
		"save \"\"", "appendonly no", "rdb-del-sync-files yes", "repl-diskless-sync no", "repl-diskless-load disabled",
		// Nothing but commands may be in the stream, and no pause in it means anything.
		"masteruser "+ownUser, "masterauth "+s.secret, "repl-timeout 1000000000", "repl-ping-replica-period 1000000000",
		"repl-backlog-ttl 0", "min-replicas-to-write 0", "replica-read-only yes", "replica-serve-stale-data yes",
		// The stream is bounded by holding back clients, not by closing the connection.
		"client-output-buffer-limit replica 0 0 0", "client-output-buffer-limit normal 1gb 256mb 60",
		// Only the leader's server evicts, and checkApplied finds a write that fails.
		"replica-ignore-maxmemory yes", "propagation-error-behavior ignore",
		"enable-debug-command local",
	), "\n") + "\n"
}

// quote writes a value as redis-server reads it.
func quote(value string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, c := range []byte(value) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			fmt.Fprintf(&b, `\x%02x`, c)
		} else {
			b.WriteByte(c)
		}
	}
	b.WriteByte('"')
	return b.String()
}
