package drill

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"

	"exchange/cmd/exchange/cluster"
)

// BadClientsCommand is the hidden command of the exchange program that runs ActBadly.
const BadClientsCommand = "drill-bad-clients-peer"

// badProcess runs the bad clients. They stand for other hosts, so they share no runtime with the
// good ones, and their own work has the lowest priority.
type badProcess struct {
	cmd   *exec.Cmd
	turns io.WriteCloser
	done  io.Reader // a byte for each turn
}

// badTurn asks for one of badKinds.
type badTurn struct {
	Cluster cluster.File
	Kind    int
	For     time.Duration
}

func startBadProcess(ctx context.Context, binary string) (p badProcess, err error) {
	own, err := os.Executable()
	if err != nil {
		return p, err
	}
	lowest := []string{"chrt", "--idle", "0"} // a thread that is only nice may finish its time slice
	if exec.Command(lowest[0], append(lowest[1:], "true")...).Run() != nil {
		lowest = []string{"nice", "-n", "19"}
	}
	p.cmd = exec.CommandContext(ctx, lowest[0], append(lowest[1:], cmp.Or(binary, own), BadClientsCommand)...)
	p.cmd.Stderr = os.Stderr
	if p.turns, err = p.cmd.StdinPipe(); err != nil {
		return p, err
	}
	if p.done, err = p.cmd.StdoutPipe(); err != nil {
		return p, err
	}
	return p, p.cmd.Start()
}

// act returns when the turn is over.
func (p badProcess) act(turn badTurn) error {
	err := json.NewEncoder(p.turns).Encode(turn)
	if err == nil {
		_, err = p.done.Read(make([]byte, 1))
	}
	if err != nil {
		return fmt.Errorf("the process of the bad clients has ended: %w", err)
	}
	return nil
}

func (p badProcess) stop() {
	p.turns.Close()
	_ = p.cmd.Wait()
}

// ActBadly is that process. It ends with its input.
func ActBadly(turns io.Reader, done io.Writer) error {
	var s badScene
	for in := json.NewDecoder(turns); in.More(); {
		var turn badTurn
		if err := in.Decode(&turn); err != nil {
			return err
		}
		s.file = turn.Cluster
		ctx, cancel := context.WithTimeout(context.Background(), turn.For)
		badKinds[turn.Kind].act(ctx, &s)
		cancel()
		fmt.Fprintln(done)
	}
	return nil
}
