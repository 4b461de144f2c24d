package main

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"exchange/internal/cli"
	"exchange/internal/cli/outfile"
	"exchange/internal/cli/release"
	"exchange/internal/cli/shell"
	"exchange/internal/cluster"
	"exchange/internal/lab/drill"
	"exchange/internal/lab/drill/week"
	"exchange/internal/machine"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// drillFlags are the flags of every drill.
type drillFlags struct {
	o       drill.Suite
	files   drill.Files
	asJSON  bool
	slo     string
	running runningFlags
}

func drillCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "drill SCENARIO", Short: "Break a test cluster under load, and check that nothing was lost",
		Example: `  exchange drill list
  exchange drill leader-kill --runs 20
  exchange drill run leader-kill power-cut --slo outage-p99=100ms,lost=0 --out results
  exchange drill run handover leader-kill leader-stop --runs 50 --gateways 2
  exchange drill suite quick --html report.html
  exchange drill upgrade --from /usr/bin/exchange
  exchange drill week
  exchange drill handover --cluster /tmp/my-demo --allow-production
  exchange drill compare yesterday/report.json results/report.json`,
	}
	c.AddCommand(&cobra.Command{
		Use: "list", Short: "List the scenarios", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			for _, s := range drill.Scenarios {
				needs := ""
				if s.NeedsNetwork() {
					needs = " (needs root)"
				} else if s.NeedsOlder() {
					needs = " (needs --from)"
				} else if s.SuitsRunning() {
					needs = " (also with --cluster)"
				}
				fmt.Fprintf(c.OutOrStdout(), "%-18s %s%s\n", s.Name, s.Short, needs)
			}
			fmt.Fprintf(c.OutOrStdout(), "%-18s %s\n", "bad-clients", drill.BadClientsShort)
			fmt.Fprintf(c.OutOrStdout(), "%-18s %s\n", "week", week.Short)
			fmt.Fprintf(c.OutOrStdout(), "%-18s %s (needs root)\n", "site-loss", drill.SiteLossShort)
			return nil
		},
	})
	c.AddCommand(runCommand(), suiteCommand(), drillReportCommand(), compareCommand())
	for _, s := range drill.Scenarios {
		c.AddCommand(scenarioCommand(s))
	}
	c.AddCommand(badClientsCommand(), weekCommand(), siteLossCommand())
	return c
}

// whatIsChecked ends the help of each drill.
const whatIsChecked = `Then it checks every order, every sequence number of FIX and OUCH, the feed of every replica,
and the replicas' states. Exit status 3 if anything was lost, duplicated or numbered wrongly, or if replicas differ; 1
if a request got no answer, a replica that did not fail closed a connection, or an objective of --slo was missed.
After Ctrl-C it checks and reports the finished runs, and the exit status is 2 at least.`

func scenarioCommand(s drill.Scenario) *cobra.Command {
	var d drillFlags
	c := &cobra.Command{
		Use: s.Name, Short: s.Short, Args: cobra.NoArgs,
		Long: `Starts a test cluster with busy FIX and OUCH clients, and does this:
` + s.Short + `.
` + whatIsChecked + objectivesText(),
		Example: fmt.Sprintf("  exchange drill %s --runs 20\n  exchange drill %s --runs 20 --html report.html\n  exchange drill %s --runs 50 --clients 8 --json", s.Name, s.Name, s.Name),
	}
	c.RunE = func(*cobra.Command, []string) error { return d.drill(c, []drill.Scenario{s}, true) }
	d.flags(c, 20)
	if s.HasREST() {
		c.Long = strings.Replace(c.Long, "FIX and OUCH clients", "FIX, OUCH and REST clients", 1)
	} else {
		_ = c.Flags().MarkHidden("rest")
	}
	if !s.SuitsTLS() {
		_ = c.Flags().MarkHidden("tls")
	}
	if s.NeedsOlder() {
		c.Example = "  exchange drill upgrade --from /usr/bin/exchange\n  exchange drill upgrade --from ./exchange-old --runs 3 --json"
	} else {
		_ = c.Flags().MarkHidden("from")
	}
	c.Flags().StringVar(&d.o.Durability, "durability", s.Durability(), durabilityText)
	return c
}

func runCommand() *cobra.Command {
	var d drillFlags
	c := &cobra.Command{
		Use: "run SCENARIO…", Short: "Several scenarios, one after the other, with one report", Args: cobra.MinimumNArgs(1),
		Long: `Runs each scenario of ` + "`exchange drill list`" + ` that you name, with its own test cluster and busy FIX and OUCH clients.
` + whatIsChecked + objectivesText(),
		Example: `  exchange drill run leader-kill power-cut
  exchange drill run leader-kill --runs 50 --slo outage-p99=100ms,lost=0 --out results
  exchange drill run leader-kill handover --against results/report.json --html report.html`,
	}
	c.ValidArgs = drill.ScenarioNames()
	c.RunE = func(c *cobra.Command, args []string) error {
		chosen, err := drill.Named(args)
		if err != nil {
			return err
		}
		return d.drill(c, chosen, false)
	}
	d.flags(c, 20)
	c.Flags().StringVar(&d.o.Durability, "durability", "", "the same for all: "+durabilityText+" (default: each scenario's own)")
	return c
}

func suiteCommand() *cobra.Command {
	var d drillFlags
	c := &cobra.Command{
		Use: "suite quick|full", Short: "All scenarios, one after the other, with one report", Args: cobra.ExactArgs(1), ValidArgs: []string{"quick", "full"},
		Long: `Runs each scenario of drill list, with its own cluster and its own default of --durability. quick runs each twice, in a
few minutes; full runs each 20 times, in about half an hour. Without --runs, a scenario with several faults has each once.
` + whatIsChecked + `
The worst scenario sets the exit status.` +
			objectivesText(),
		Example: "  exchange drill suite quick\n  exchange drill suite full --runs 50 --html report.html",
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		runs, known := map[string]int{"quick": 2, "full": 20}[args[0]]
		if !known {
			return fmt.Errorf("there is no suite %q: choose quick or full", args[0])
		}
		if d.o.Runs == 0 {
			d.o.Runs, d.o.AllVariants = runs, true
		}
		return d.drill(c, nil, false)
	}
	d.flags(c, 0)
	c.Flags().Lookup("runs").Usage = "number of runs of each scenario (default: 2 for quick, 20 for full)"
	return c
}

// flags are those of every drill.
func (d *drillFlags) flags(c *cobra.Command, runs int) {
	f := c.Flags()
	f.IntVar(&d.o.Runs, "runs", runs, "number of runs")
	f.DurationVar(&d.o.For, "for", 0, "in place of --runs: repeat each scenario for this time, like 10m")
	c.MarkFlagsMutuallyExclusive("runs", "for")
	f.IntVar(&d.o.Clients, "clients", 4, fmt.Sprintf("FIX clients, 1 to %d", cluster.SampleTraders))
	f.IntVar(&d.o.OUCH, "ouch", 2, fmt.Sprintf("OUCH clients, 0 to %d", cluster.OUCHTraders))
	f.IntVar(&d.o.REST, "rest", 2, fmt.Sprintf("pre-funded REST clients in leader-kill, 0 to %d; each sends a tenth of --rate", drill.MostRESTClients))
	f.BoolVar(&d.o.Receivers, "receivers", false, "add four feed receivers that lose packets or join late from snapshots; their books must equal the engine's")
	f.IntVar(&d.o.Window, "window", 16, "requests that each client keeps in flight")
	f.IntVar(&d.o.Rate, "rate", 2000, "requests per second of each client at most; 0: as fast as the answers come. "+
		"Without --rate, --slo, --out and --against, leader-kill saves memory: "+
		"it sends a fiftieth while the killed replica returns")
	f.Uint64Var(&d.o.Seed, "seed", 0, "seed for the clients' orders and the timing of faults (default: a new one)")
	testClusterFlags(f, &d.o.Cluster)
	clusterTLSFlag(f, &d.o.Cluster.TLS, "Shared memory, REST and the feed")
	f.StringVar(&d.o.Serve, "serve", "", "which replicas have clients, as gateway.serve: all or leader (default: all)")
	f.StringVar(&d.o.Older, "from", "", "the older exchange program that the scenario upgrade begins with")
	f.IntVar(&d.o.Cluster.Gateways, "gateways", 0, "additional non-voters; the clients connect only to them")
	f.StringVar(&d.o.SuspectAfter, "suspect-after", "", "the shortest stall after which a leader is replaced, as timing.suspect_after: like 2ms, or off")
	f.DurationVar(&d.o.Cluster.Heartbeat, "heartbeat", 0, heartbeatText)
	f.DurationVar(&d.o.Patience, "patience", time.Minute, "timeout for the cluster to recover fully")
	f.StringVar(&d.slo, "slo", "", "objectives, NAME=LIMIT[,NAME=LIMIT…], like outage-p99=50ms,lost=0; --help lists the names")
	f.BoolVar(&d.asJSON, "json", false, "one JSON object")
	f.StringVar(&d.files.Page, "html", "", "write the report to this file too, with pictures, for a browser")
	f.StringVar(&d.files.JUnit, "junit", "", "write the result to this file too, as JUnit's XML, for a build server")
	f.StringVar(&d.files.Dir, "out", "", "write report.json, report.html and report.txt to this directory, and after a failure the replicas' logs")
	f.StringVar(&d.files.Against, "against", "", "report.json of an earlier run, to compare with in the text and on the page")
	outfile.ForceFlag(f, &d.files.Force)
	d.running.flags(c)
}

const heartbeatText = "interval at which replicas read each other's heartbeat; on a slow machine, raise it so that " +
	"a shorter stall does not replace the leader (default 7ms)"

// testClusterFlags describe the cluster that a drill starts.
func testClusterFlags(f *pflag.FlagSet, o *cluster.Options) {
	f.IntVar(&o.Replicas, "replicas", 3, "replica processes, 3 or 5")
	providerFlag(f, &o.Provider)
	f.StringVar(&o.Dir, "dir", "", "directory of the cluster (default: a temporary one)")
	f.IntVar(&o.BasePort, "base-port", 0, "first port (default: a free range)")
	f.BoolVar(&o.KeepLogs, "keep", false, "leave the replicas' logs in the directory")
}

// objectivesText lists the names that --slo has.
func objectivesText() string {
	var text strings.Builder
	text.WriteString("\n\nObjectives for --slo:\n")
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, m := range drill.Measures {
		fmt.Fprintf(w, "  %s\t%s\n", m.Name, m.What)
	}
	w.Flush()
	return strings.TrimRight(text.String(), "\n")
}

// begin checks the flags and chooses what they leave open.
func (d *drillFlags) begin() (err error) {
	o := &d.o
	if err := errors.Join(
		atLeast("--runs", o.Runs, 1), within("--clients", o.Clients, 1, cluster.SampleTraders), within("--ouch", o.OUCH, 0, cluster.OUCHTraders),
		within("--window", o.Window, 1, 4096), atLeast("--rate", o.Rate, 0), threeOrFive(o.Cluster.Replicas),
		checkServe(cmp.Or(o.Serve, drill.ServeAll)), within("--rest", o.REST, 0, drill.MostRESTClients),
		within("--gateways", o.Cluster.Gateways, 0, max(cluster.MostMembers-o.Cluster.Replicas, 0)),
		checkClusterTLS(o.Cluster.TLS, o.Cluster.Provider),
	); err != nil {
		return err
	}
	if o.Serve == drill.ServeLeader && o.Cluster.Gateways > 0 {
		return errors.New("--gateways have no clients with --serve leader; leave one of them out")
	}
	if o.Older != "" && !slices.ContainsFunc(o.Scenarios, drill.Scenario.NeedsOlder) {
		return errors.New("--from is for the scenario upgrade; leave it out")
	}
	if o.For < 0 {
		return fmt.Errorf("--for %v: choose a time like 10m", o.For)
	}
	o.Objectives, err = drill.ParseObjectives(d.slo)
	if err != nil {
		return fmt.Errorf("--slo: %w", err)
	}
	if err := d.files.Prepare(o.Scenarios, o.Cluster.Replicas); err != nil {
		return err
	}
	o.Logs = d.files.Dir
	// Garbage doubles it, and the replicas need room too.
	o.Memory = uint64(cmp.Or(machine.MemoryLimit("/"), machine.Memory("/"))) / 4
	if o.Seed == 0 {
		o.Seed = rand.Uint64()
	}
	if o.Running != nil {
		return nil
	}
	return chooseProvider(&o.Cluster.Provider, onStandardError)
}

// choose takes the scenarios that were named, or with nil all that can be done here.
func (d *drillFlags) choose(named []drill.Scenario) error {
	for _, s := range named {
		if err := d.o.Fits(s); err != nil {
			return fmt.Errorf("scenario %s: %w", s.Name, err)
		}
	}
	d.o.Scenarios = named
	if named != nil {
		return nil
	}
	for _, s := range drill.Scenarios {
		if why := d.o.Fits(s); why == nil {
			d.o.Scenarios = append(d.o.Scenarios, s)
		} else if d.o.Running == nil {
			onStandardError(fmt.Sprintf("* %s is left out: %v", s.Name, why))
		}
	}
	if d.o.Running != nil {
		onStandardError(fmt.Sprintf("* %d of %d scenarios can be done in this running cluster", len(d.o.Scenarios), len(drill.Scenarios)))
	}
	return nil
}

// mayBeLight reports whether a drill may lower its load to save memory. Figures that are judged or
// saved for a comparison need the full load, which the reports of earlier releases have too.
func mayBeLight(f *pflag.FlagSet) bool {
	return !slices.ContainsFunc([]string{"rate", "slo", "out", "against"}, f.Changed)
}

// drill does the scenarios and reports; the exit status is that of the worst.
func (d *drillFlags) drill(c *cobra.Command, named []drill.Scenario, alone bool) error {
	if err := d.attach(c); err != nil {
		return err
	}
	if err := d.choose(named); err != nil {
		return err
	}
	if c.Flags().Changed("rest") && d.o.REST > 0 && !slices.ContainsFunc(d.o.Scenarios, drill.Scenario.HasREST) {
		return errors.New("--rest is for the scenario leader-kill; leave it out")
	}
	if slices.ContainsFunc(d.o.Scenarios, drill.Scenario.NeedsNetwork) {
		if inside, status, err := drill.InOwnNetwork(); err != nil {
			return err
		} else if !inside {
			os.Exit(status) // it has said why
		}
	}
	d.o.Light = mayBeLight(c.Flags())
	if err := d.begin(); err != nil {
		return err
	}
	d.warnOfRunning()
	ctx, stop := untilInterrupted()
	defer stop()
	steps := "runs"
	if d.o.For > 0 {
		steps = "seconds"
	}
	d.o.Progress = progress(steps, d.o.Steps())
	d.o.Operator = operatorName("")
	hostname, _ := os.Hostname() // The report leaves out a name that is unknown.
	results := drill.NewResults(drill.PageFacts{
		Command: again(c, d.o.Seed), Version: "exchange " + release.Version, Machine: release.Machine(),
		At: time.Now().UTC().Truncate(time.Second), Hostname: hostname, Operator: d.o.Operator,
	})
	wrong, status := d.o.Run(ctx, results, func(r *drill.Report) { aboveProgress(r.Summary()) }), 0
	clearProgress()
	for _, err := range wrong {
		status = max(status, cli.StatusOf(failed(err)))
		if errors.As(err, new(drill.Unsafe)) {
			status = exitUnsafe
		}
	}
	// A single scenario that did not finish has only its error, unless a program reads the files.
	if len(results.Drills) > 0 && !(alone && results.Drills[0].Unfinished() && d.files.Dir+d.files.JUnit == "") {
		wrong = append(wrong, d.report(c.OutOrStdout(), results, alone))
		if !d.asJSON && d.files.Dir+d.files.Page+d.files.JUnit == "" {
			onStandardError("the report is not saved; add --out DIR for files with JSON, text and charts")
		}
	} else if status == cli.ExitFailed && !d.asJSON {
		for _, r := range results.Drills {
			warnOfBusyHost(r.Host)
		}
		fmt.Fprintln(c.OutOrStdout(), results.Outcome())
	}
	if status == 0 {
		return errors.Join(wrong...)
	}
	return cli.WithStatus(status, errors.Join(wrong...))
}

// warnOfBusyHost says so if the host was busy during a drill whose report does not tell.
func warnOfBusyHost(h *machine.HostUse) {
	if warning := drill.HostWarning(h); warning != "" {
		onStandardError(warning)
	}
}

// again is the command that reproduces a drill with the same seed.
func again(c *cobra.Command, seed uint64) string {
	words := append([]string{c.CommandPath()}, c.Flags().Args()...)
	c.Flags().Visit(func(f *pflag.Flag) {
		switch f.Name {
		case "seed", "json", "html", "junit", "out", "against", "force":
		default:
			words = append(words, "--"+f.Name+"="+shell.Word(strings.Trim(f.Value.String(), "[]")))
		}
	})
	return strings.Join(append(words, fmt.Sprintf("--seed=%d", seed)), " ")
}
