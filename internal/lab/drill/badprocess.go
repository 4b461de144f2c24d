package drill

import (
	"context"
	"io"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/gateway/idle"
)

// BadClientsCommand is the hidden command of the exchange program that runs ActBadly.
const BadClientsCommand = "drill-bad-clients-peer"

// badProcess runs the bad clients, and answers when their turn is over. They stand for other hosts,
// so they share no runtime with the good ones, and their own work has the lowest priority. The
// answer says why they could not act, or is empty.
type badProcess = idle.Worker[badTurn, string]

// badTurn asks for one of badKinds.
type badTurn struct {
	Cluster cluster.File
	Kind    int
	For     time.Duration
}

// ActBadly is that process. It ends with its input.
func ActBadly(turns io.Reader, done io.Writer) error {
	var s badScene
	return idle.Serve(turns, done, func(turn badTurn) string {
		s.file, s.failure = turn.Cluster, ""
		ctx, cancel := context.WithTimeout(context.Background(), turn.For)
		defer cancel()
		badKinds[turn.Kind].act(ctx, &s)
		return s.failure
	})
}
