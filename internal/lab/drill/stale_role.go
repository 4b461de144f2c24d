package drill

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/replicaapi"
	"exchange/ouch/soupbin"
)

// mistakenScenarios have replicas that are wrong about their role, or about the time.
var mistakenScenarios = []Scenario{
	{
		Name: "stale-leader", Short: "the leader is stopped until all clients trade at the next one; it wakes up to a login, which it must not accept",
		strike: func(s *scene, _ context.Context, leader int) (int64, error) { return s.cluster.Pause(leader) },
		mend:   (*scene).wakeToLogin, leaderServes: true, timesOut: true,
		within: func(r *Report) *Distribution { return &r.StopToFirstDecision },
	},
	{
		Name: "clock-jump", Short: "the leader's clock jumps by a day, forward or back: the market's time must not follow",
		disks: true, steady: true, harmless: true,
		strike: (*scene).jumpClock,
	},
	{
		Name:   "old-cluster",
		Short:  "all replicas are started once more, and a cluster of the same name: none may replace a running one",
		steady: true, harmless: true,
		strike: (*scene).startOldCluster,
	},
}

// startOldCluster does what forgotten services would: those with the same files must refuse to run,
// and those with directories and ports of their own must stay among themselves.
func (s *scene) startOldCluster(ctx context.Context, _ int) (int64, error) {
	at := cluster.Monotonic()
	s.struck = 0
	for id := 1; id <= s.o.Cluster.Replicas; id++ {
		if err := s.own.StartTwice(ctx, id); err != nil {
			s.unexpected("%v", err)
		}
	}
	o := s.o.Cluster
	o.Dir, o.BasePort, o.KeepLogs = "", 0, false
	old, err := cluster.Start(o)
	if err != nil {
		return 0, err
	}
	defer old.Stop()
	survey, err := old.WaitServing(ctx)
	if err != nil {
		return 0, err
	}
	if orders := survey.Status(survey.Leader).Orders; orders > 0 {
		s.unexpected("the other cluster has %d orders of this one", orders)
	}
	return at, s.moreAnswers(ctx)
}

// wakeToLogin continues a stopped leader when a login waits in its socket.
func (s *scene) wakeToLogin(old int) error {
	file := s.cluster.Describe()
	socket, err := net.DialTimeout("tcp", addressOf(file, old, cluster.Replica.OUCHAddress), s.o.Patience)
	if err != nil {
		return s.cluster.Resume(old) // it had lost the lead before it was stopped
	}
	defer socket.Close()
	account, client := file.OUCH[len(file.OUCH)-1], soupbin.MakeClient(soupbin.Session{}, 0)
	_, err = socket.Write(client.Login(nil, account.Username, account.Password, 0))
	if err = errors.Join(err, s.cluster.Resume(old), socket.SetReadDeadline(time.Now().Add(s.o.Patience))); err != nil {
		return err
	}
	answer := make([]byte, 256)
	n, _ := socket.Read(answer) // it ends the connection
	if e, _, _ := client.Receive(answer[:n], 0); n > 0 && e.Kind == soupbin.LoginWasAccepted {
		return fmt.Errorf("replica %d accepted a login after another one had taken the lead", old)
	}
	return nil
}

const (
	clockJump = 25 * time.Hour
	// clockAlarm is a part of what a replica logs when its clock alone is wrong, clockRight of what
	// it logs when that is over.
	clockAlarm = "this host's clock differs"
	clockRight = "this host's clock agrees"
)

// jumpClock sets the leader's clock wrong until it has noticed that, and has taken orders since.
func (s *scene) jumpClock(ctx context.Context, leader int) (int64, error) {
	set := func(ahead time.Duration, until string) error {
		said := s.own.Said(until)
		if err := s.own.AskDisk(leader, "clock "+ahead.String()); err != nil {
			return err
		}
		return s.wait(ctx, func() bool { return s.own.Said(until) > said }, fmt.Sprintf("no log says %q", until))
	}
	at := cluster.Monotonic()
	if err := errors.Join(set(clockJump*time.Duration(1-2*s.rng.IntN(2)), clockAlarm), s.moreAnswers(ctx)); err != nil {
		return 0, err
	}
	noticed := time.Now() // the market's time never falls: a clock that is behind would stop it
	status, err := awaitLeader(ctx, s.cluster, func(now *replicaapi.Status) bool { return now.Time > noticed.UnixNano() })
	if err != nil {
		return 0, fmt.Errorf("the market's time stands still: %w", err)
	}
	if ahead := time.Until(time.Unix(0, status.Time)); ahead > clockJump/2 {
		return 0, fmt.Errorf("the market's time is %v ahead", ahead)
	}
	return at, set(0, clockRight)
}
