package drill

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"exchange/fix"
	"exchange/internal/cluster"
	"exchange/internal/wait"
)

// costlyRounds are some of the costliest orders that the search in package book has found, in an
// instrument that the good clients do not trade. The firm trades with itself, and ends each round
// with a mass cancel.
var costlyRounds = [][]struct {
	times  int
	fields string
}{
	{{40, "54=2|38=1000|111=1|40=2|44=0.01"}, {1, "54=1|38=40000|40=2|44=0.01"}},
	{{4, "54=2|38=1000|111=1|40=2|44=0.01"}, {1, "54=1|38=4000|40=2|44=0.01|59=4"}},
	{{5, "54=2|38=1000|111=1|40=2|44=0.01"}, {100, "54=1|38=5001|40=2|44=0.01|59=4"}},
	{{500, "54=2|38=2|40=2|44=0.01|18=G"}, {500, "54=1|38=1|40=2|44=9|18=G"}},
	{{1000, "54=1|38=1|40=3|99=0.02"}, {2, "54=2|38=1000|111=1|40=2|44=0.02"}, {1, "54=1|38=1|40=2|44=0.02"}},
}

// costlyPause is between two rounds, so that the firm's backlog ends now and then.
const costlyPause = 50 * time.Millisecond

// costlyOrders plays costlyRounds in turn, and reads all its reports.
func costlyOrders(ctx context.Context, s *badScene) {
	conn, firm, err := s.connectFirm(ctx, costlySession)
	if err != nil {
		s.failure = "it cannot log on: " + err.Error()
		return
	}
	go func() { _, _ = io.Copy(io.Discard, conn) }()
	for round := 0; ctx.Err() == nil; round++ {
		for _, orders := range costlyRounds[round%len(costlyRounds)] {
			for range orders.times {
				s.request(firm, "D", orders.fields)
				if flush(conn, firm) != nil {
					return
				}
			}
		}
		wait.Sleep(ctx, costlyPause)
		s.request(firm, "q", "530=1")
	}
}

// These are the positions of two firms' sessions in the cluster's list of FIX sessions.
const (
	costlySession = cluster.SampleTraders + 1
	timingSession = cluster.SampleTraders + 2
)

// connectFirm logs a FIX session on at the leader. The connection ends with ctx.
//
// The session continues its sequence numbers, which it learns from a first, refused Logon. A reset
// would repeat all fills of its earlier turns in one command, and the limit of this drill is not
// for that work (docs/reference/limits.md).
func (s *badScene) connectFirm(ctx context.Context, session int) (conn net.Conn, firm *fix.Initiator, err error) {
	account := s.file.FIXSessions[session]
	firm = fix.NewInitiator(fix.InitiatorConfig{Sender: account.Sender, Target: cluster.Target, HeartBtInt: 30, AdoptNumbers: true,
		Username: account.Username, Password: account.Password, SentMessages: 16, SentBytes: 1 << 16})
	for range 2 {
		conn = dial(ctx, s.ofLeader(cluster.Replica.FIXAddress)[0])
		if conn == nil {
			return nil, nil, errors.New("the leader takes no connection")
		}
		err = logOn(conn, firm)
		if err == nil {
			break
		}
		conn.Close()
	}
	return conn, firm, err
}

// request queues a request in an instrument that the good clients do not trade.
func (s *badScene) request(firm *fix.Initiator, msgType, fields string) {
	now := time.Now()
	s.costly++
	text := fmt.Sprintf("11=costly-%d|55=%s|60=%s|%s|", s.costly, cluster.IdleSymbols[0], now.UTC().Format("20060102-15:04:05"), fields)
	firm.Send(now.UnixNano(), msgType, []byte(strings.ReplaceAll(text, "|", "\x01")))
}

// logOn sends the Logon, and reads until it is answered.
func logOn(conn net.Conn, firm *fix.Initiator) error {
	firm.Connect(time.Now().UnixNano())
	err, b := flush(conn, firm), make([]byte, 4096)
	for err == nil && !firm.Active() {
		var n int
		n, err = conn.Read(b)
		firm.Receive(time.Now().UnixNano(), b[:n])
	}
	return err
}

func flush(conn net.Conn, firm *fix.Initiator) error {
	n, err := conn.Write(firm.Bytes())
	firm.Sent(n)
	return err
}
