package main

import (
	"fmt"

	"exchange/internal/replicate/node"

	"github.com/spf13/cobra"
)

// application is one that this program can replicate, with its help and its own commands.
type application struct {
	*node.Application
	name, short, long string
	// try are commands for a running demo, whose first replica serves clients at host and port.
	try  func(host, port string) []string
	more []func() *cobra.Command // that only this one has
}

var applications = []application{
	{
		name: "redis", short: "Replicate an unmodified redis-server",
		long: `Runs an unmodified redis-server at each replica. Clients of Redis connect to any replica, without changes. The leader's
redis-server executes their commands; the effects are replicated before the answers leave.`,
		try: func(host, port string) []string {
			return []string{
				fmt.Sprintf("redis-cli -h %s -p %s SET greeting hello", host, port),
				fmt.Sprintf("redis-benchmark -h %s -p %s -q -t set,get -P 16", host, port),
			}
		},
		Application: node.Redis,
	},
	{
		name: "memcached", short: "Replicate an unmodified memcached",
		long: `Runs an unmodified memcached at each replica. Clients with the text or the meta protocol connect to any replica.`,
		try: func(host, port string) []string {
			return []string{fmt.Sprintf(`printf 'set greeting 0 0 5\r\nhello\r\nget greeting\r\nquit\r\n' | nc %s %s`, host, port)}
		},
		Application: node.Memcached,
	},
	{
		name: "kv", short: "Replicate a key-value store whose clients write into its memory",
		long: `Runs a key-value store in the manner of HERD: clients write requests into the leader's memory, and it writes the answers into
theirs. Keys have 16 bytes, values up to 1000. The client is the Go package exchange/kv.`,
		try: func(host, port string) []string {
			return []string{"replicate kv put color blue", "replicate kv get color"}
		},
		Application: node.Store,
		more:        []func() *cobra.Command{getCommand, putCommand, deleteCommand},
	},
}

func applicationCommand(a application) *cobra.Command {
	c := &cobra.Command{
		Use: a.name, Short: a.short, Long: a.long,
		Example: fmt.Sprintf("  replicate %[1]s demo\n  replicate %[1]s config --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --id 1 > replica.toml\n  replicate %[1]s serve -c replica.toml\n  replicate %[1]s found -c replica.toml", a.name),
	}
	c.AddCommand(demoCommand(a), serveCommand(a), configCommand(a), foundCommand(a), statusCommand(a), recoverCommand(a),
		adminCommand(a), drillCommand(a), benchCommand(a))
	for _, command := range a.more {
		c.AddCommand(command())
	}
	return c
}
