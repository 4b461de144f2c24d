// Package daemon is the process around one replica of the exchange: its log, its signals, its
// memory limit, what it tells systemd, and the settings of a host that joins without a file.
// Package server is the replica.
package daemon

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/cli"
	"exchange/internal/cli/datadir"
	"exchange/internal/config"
	"exchange/internal/consensus/ending"
	"exchange/internal/consensus/pages"
	"exchange/internal/gateway"
	"exchange/internal/machine"
	"exchange/internal/names"
	"exchange/internal/server"
	"exchange/internal/server/httpapi"
	"exchange/internal/server/peers"
	"exchange/rdmaio"
)

// Options are the flags of serve, and what standard error can show.
type Options struct {
	File    string // the configuration
	Join    Join   // in place of File
	Found   bool   // bootstrap a cluster, even if not all voters answer
	Leashed bool   // end when standard input is closed
	// Drill, unless nil, replaces the disk or the clock in the configuration before the replica
	// opens them.
	Drill func(*config.Config)
	// DrillPoison, unless empty, makes the replica die at requests whose client id has this text.
	DrillPoison string
	LogFormat   string
	// Terminal says that the log goes to a terminal, Colour that it may have colours.
	Terminal, Colour bool
}

// HashPeer is the command with which a replica starts its process for the hashes of guesses.
const HashPeer = "serve-hash-peer"

// tablesBytes is about what a replica writes to when it starts, besides the large tables of the
// state machine, which are prepared where they are made.
const tablesBytes = 64 << 20

// leashPatience is how long a replica whose parent is gone may take to stop.
const leashPatience = 2 * time.Second

// checkFirstFile refuses --found with a file that cannot bootstrap a market. The file may still
// describe the market that the replica's journal has.
func checkFirstFile(cfg *config.Config, found bool) error {
	if !found {
		return nil
	}
	refusal := cfg.CheckFirstFile()
	switch {
	case refusal == nil || cfg.JournalDir() == "":
		return refusal
	case HasMarket(cfg):
		return nil
	}
	return fmt.Errorf("%w\nTo join a cluster that exists, start without --found", refusal)
}

// HasMarket reports whether a replica's journal has a market, so that its file bootstraps none. A
// journal that cannot be read counts too, and the replica reports that error at its start.
func HasMarket(cfg *config.Config) bool {
	if cfg.JournalDir() == "" {
		return false
	}
	view, err := journal.Inspect(cfg.JournalDir(), journal.Options{Disk: journal.ReadOnlyDisk()})
	if err != nil {
		return !errors.Is(err, journal.ErrNone)
	}
	return view.Last().Index != 0
}

// Run runs a replica until a signal stops it, or until it cannot go on.
func Run(o Options) (err error) {
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGHUP) // it never ends a replica, also not one that starts
	if stopped, err := join(&o, signals); stopped || err != nil {
		return err
	}
	cfg, err := config.Load(o.File)
	if err != nil {
		return err
	}
	if err := checkFirstFile(cfg, o.Found); err != nil {
		return err
	}
	// Whoever reads the log may be slow, or gone.
	signal.Ignore(syscall.SIGPIPE)
	log, end, err := openLog(&o, cfg.LogLevel)
	if err != nil {
		return err
	}
	defer func() {
		if endsWithin(logPatience, end) {
			return
		}
		// Nobody would read an error either, and main would wait to write it.
		if err != nil {
			os.Exit(cli.StatusOf(err))
		}
		os.Exit(0)
	}()
	own := log.With().Int("replica", cfg.ID).Logger() // the server adds the id itself
	logStart(own, cfg)
	if err := ending.CloseFirst(); err != nil {
		own.Warn().Err(err).Msg("the watchdog process did not start: if this replica is killed, its clients " +
			"notice it later")
	}
	defer ending.Release()
	cfg.Found = o.Found
	if o.Drill != nil {
		o.Drill(cfg)
	}
	for _, w := range cfg.Warnings(o.File) {
		own.Warn().Msg(w)
	}
	if err := cfg.NoteDirectory(o.File); errors.Is(err, datadir.ErrNotNoted) {
		own.Warn().Msg(err.Error())
	} else if err != nil {
		return err
	}
	if err := server.AwaitOwnNames(cfg, func(names []string) {
		own.Warn().Strs("names", names).Msg("waiting for this replica's own name to resolve")
	}); err != nil {
		return err
	}
	if found, advice, _ := cfg.LoopbackName(names.Lookup); found != "" {
		own.Warn().Msg(found + "; " + advice)
	}
	if addresses := machine.AddressLimit(); cfg.FitAddresses(addresses) {
		own.Warn().Int64("bytes", addresses).Int("orders", cfg.Limits.Orders).Int("client_ids", cfg.Limits.ClientIDs).
			Msg("ulimit -v is too low for limits.orders and limits.client_ids; lower limits apply")
	}
	obeyMemoryLimit(cfg, machine.MemoryLimit("/"), own)
	if program, err := os.Executable(); err == nil {
		gateway.HashGuessesWith(program, HashPeer)
	}
	pages.Prepare(tablesBytes)
	cfg.FollowsJumps, cfg.TestMarket = o.Leashed, o.Leashed
	r, err := server.Open(cfg, log)
	if err != nil {
		return err
	}
	if o.DrillPoison != "" {
		r.PlantPanic(o.DrillPoison)
	}
	profiler, err := httpapi.ServeProfiler(cfg.Pprof)
	if err != nil {
		return err
	}
	if profiler != nil {
		defer profiler.Close()
	}
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	files := &reloader{replica: r, file: o.File, log: own}
	go followSignals(signals, r, files.reload, own)
	if err := listenForReloads(files.reload); err != nil {
		own.Warn().Err(err).Msg("the result of a reload will be only in this log")
	}
	if o.Leashed {
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin)
			r.Stop()
			time.Sleep(leashPatience)
			os.Exit(cli.ExitFailed)
		}()
	}
	if err := notifyReady(); err != nil {
		own.Warn().Err(err).Msg("systemd was not notified")
	}
	if err = r.Run(); errors.Is(err, replica.ErrRemoved) {
		own.Info().Msg(err.Error())
		return nil
	}
	if err == nil || errors.As(err, new(replica.StartError)) || errors.Is(err, server.ErrStaysOut) ||
		errors.Is(err, peers.ErrOlderMember) || errors.Is(err, rdmaio.ErrOlderPeer) {
		return err // it cannot be run with this configuration
	}
	return cli.Failed(err)
}

// notifyReady tells systemd, if it started this process and asks for it, that the replica runs: its
// configuration is right, and its ports and files are open. It may still wait for other replicas.
func notifyReady() error {
	name := os.Getenv("NOTIFY_SOCKET")
	if name == "" {
		return nil
	}
	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Net: "unixgram", Name: name})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Write([]byte("READY=1"))
	return err
}
