//go:build long && power

// These tests are the stage power of CI. They need root and loop devices:
//
//	go test -tags long,power -run TestPower -v ./internal/endtoend -power-seed 7

package endtoend

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"exchange/internal/config"
)

// startTrading starts three replicas, and clients of all protocols.
func startTrading(t *testing.T, fs fileSystem) *powerLoad {
	p := newPowered(t, fs, nil)
	p.boot(1, 2, 3)
	p.serving(1, 2, 3)
	l := p.newLoad()
	l.addSessions()
	l.resume()
	l.goesOn()
	return l
}

// After each cut, any two of the three disks must have all that was acknowledged.
func TestPowerCutUnderLoad(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := startTrading(t, fs)
		for range 2 {
			l.cutWithin(300 * time.Millisecond)
			order := l.random.Perm(3)
			l.boot(order[0]+1, order[1]+1)
			l.serving(order[0]+1, order[1]+1)
			l.goesOn()
			l.boot(order[2] + 1)
			l.serving(1, 2, 3)
		}
		l.cutWithin(300 * time.Millisecond)
		l.boot(1, 2, 3)
		l.cutWithin(time.Second) // The power fails again while the replicas start.
		l.boot(1, 2, 3)
		l.serving(1, 2, 3)
		l.finish(1, 2, 3)
	})
}

// expectVoters fails unless the members in effect are these voters.
func (p *powered) expectVoters(at int, want ...int) {
	p.t.Helper()
	type member struct {
		ID    int
		Voter bool
	}
	var members []member
	for _, id := range want {
		members = append(members, member{id, true})
	}
	text := succeeds(p.t, "", "admin", "member", "list", "--json", "-c", p.file[at])
	if !slices.Equal(decoded[struct{ Members []member }](p.t, text).Members, members) {
		p.t.Fatalf("the voters should be %v:\n%s", want, text)
	}
}

// A change of voters that the command has reported as done must outlast a cut. After the removal,
// only a majority of the new voters returns, which is no majority of the old ones.
func TestPowerCutAfterAChangeOfVoters(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := startTrading(t, fs)
		l.boot(newcomer)
		l.admin("", "member", "add", fmt.Sprint(newcomer), "--host", "127.0.0.1", "--wait", "1m")
		l.cut()
		l.boot(1, 2, 3, newcomer)
		l.serving(1, 2, 3)
		l.expectVoters(1, 1, 2, 3, newcomer)
		l.addresses[newcomer] = l.member(newcomer).HTTP
		l.serving(1, 2, 3, newcomer)
		l.goesOn()

		order := l.random.Perm(3)
		removed, early, late := order[0]+1, order[1]+1, order[2]+1
		succeeds(t, "", "admin", "member", "remove", fmt.Sprint(removed), "-c", l.file[early])
		l.cut()
		l.boot(early, newcomer)
		l.serving(early, newcomer)
		l.expectVoters(early, min(early, late), max(early, late), newcomer)
		l.goesOn()
		l.boot(late)
		l.serving(early, late, newcomer)
		l.finish(early, late, newcomer)
	})
}

// loseFirstSite trades with the voter 1 and the standby 2 and 3. It cuts the power as soon as the
// leader says that a takeover would lose nothing, and starts only the standby again.
func loseFirstSite(t *testing.T, fs fileSystem) *powerLoad {
	p := newPowered(t, fs, func(c *config.Config) {
		c.Members[1], c.Members[2] = c.Members[1].WithoutVote(), c.Members[2].WithoutVote()
		c.Members[0].Site, c.Members[1].Site, c.Members[2].Site = "east", "west", "west"
	})
	p.boot(1, 2, 3)
	p.serving(1, 2, 3)
	l := p.newLoad()
	l.resume()
	l.goesOn()
	l.pause()
	p.until("the standby has everything", func() bool {
		s := p.status(1)
		return len(s.Standby) == 1 && s.Standby[0].LagEntries == 0
	})
	p.cut()
	p.boot(2, 3)
	return l
}

func (p *powered) takeOverCommand(flags ...string) []string {
	return append([]string{"recover", "-c", p.file[2], "--take-over", "2,3"}, flags...)
}

// needsTakeOver waits until the standby either has a leader or can take over.
func (p *powered) needsTakeOver() (needs bool) {
	p.t.Helper()
	p.until("the standby has a leader, or can take over", func() bool {
		p.revive(2, 3)
		if anyCluster.Look(p.addresses, false).Leader != 0 {
			return true
		}
		_, _, status := run(p.t, "", p.takeOverCommand()...)
		needs = status == 0
		return needs
	})
	return needs
}

// reopen resumes the market that a takeover has halted, and lets the clients trade.
func (l *powerLoad) reopen() {
	l.t.Helper()
	leader := l.serving(2, 3)
	if !l.status(leader).Halted {
		l.t.Fatal("the market is open after a takeover, although no operator has resumed it")
	}
	succeeds(l.t, "", "admin", "resume", "-c", l.file[2])
	l.resume()
	l.goesOn()
}

// After a cut in a takeover, the standby either continues by itself, or the same command works.
func TestPowerCutDuringATakeOver(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := loseFirstSite(t, fs)
		for cuts := 0; cuts < 4 && l.needsTakeOver(); cuts++ {
			j := l.begin(l.takeOverCommand("--yes")...)
			time.Sleep(time.Duration(cuts) * takeOverStep)
			l.cutWithin(takeOverStep, j)
			t.Logf("the command has ended with status %d", j.status)
			l.boot(2, 3)
			if j.status == 0 {
				l.serving(2, 3)
			}
		}
		l.until("the standby has taken over", func() bool {
			if !l.needsTakeOver() {
				return true
			}
			_, _, status := run(t, "", l.takeOverCommand("--yes")...)
			return status == 0
		})
		l.reopen()
		l.boot(1)
		l.serving(1, 2, 3)
		l.finish(1, 2, 3)
	})
}

// takeOverStep spreads the cuts over a takeover: each cut comes one step later than the last.
const takeOverStep = 150 * time.Millisecond

// A takeover that the command has reported must outlast a cut, and so must the first trades after
// it. The old voter boots together with the new ones, and must follow them.
func TestPowerCutAfterATakeOver(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := loseFirstSite(t, fs)
		l.needsTakeOver()
		succeeds(t, "", l.takeOverCommand("--yes")...)
		l.cut()
		l.boot(2, 3)
		l.reopen()
		l.cutWithin(100 * time.Millisecond)
		l.boot(2, 3)
		l.serving(2, 3)
		l.boot(1)
		l.cutWithin(time.Second) // The old voter may be setting its journal aside.
		l.boot(2, 3)
		l.serving(2, 3)
		l.boot(1)
		if l.serving(1, 2, 3) == 1 {
			t.Error("the old voter leads again")
		}
		l.finish(1, 2, 3)
	})
}

// fillDisks takes the free room of all disks, also what the replicas have freed meanwhile.
func (p *powered) fillDisks() {
	for _, d := range p.disks {
		d.fill()
	}
}

func (p *powered) freeDisks() {
	for _, d := range p.disks {
		d.free()
	}
}

// majority reports whether something holds for two of the three replicas. The third replica has
// no majority once the others have stopped, so it may never write again.
func majority(holds func(id int) bool) bool {
	return len(slices.DeleteFunc([]int{1, 2, 3}, holds)) <= 1
}

// All disks run full twice. The first time only snapshots fail, because the journals have reserved
// their room. The second time the journals fail too. When there is room again, the market must go
// on with no other help than a start of the replicas that have stopped.
func TestPowerAllDisksFull(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := startTrading(t, fs)
		l.tolerateRejects()
		stopped := func(id int) bool { return !l.process[id].Alive() }
		time.Sleep(time.Duration(l.random.Int64N(int64(300 * time.Millisecond))))
		l.until("the replicas log that their disks are full", func() bool {
			l.fillDisks()
			return majority(l.reportsFullDisk)
		})
		l.freeDisks()
		l.serving(1, 2, 3)
		l.goesOn()

		l.fillDisks()
		l.sendAhead(200)
		for !majority(stopped) {
			before := l.counts()["OUCH1"]
			l.until("orders are answered, or the replicas stop", func() bool {
				l.fillDisks()
				return l.counts()["OUCH1"] > before || majority(stopped)
			})
		}
		l.revive(1, 2, 3)
		l.until("the start on full disks fails", func() bool {
			l.fillDisks()
			return majority(stopped)
		})
		l.sendAhead(0)
		if !majority(l.reportsFullDisk) {
			t.Error("the replicas do not say why they cannot start")
		}
		l.freeDisks()
		l.serving(1, 2, 3)
		l.goesOn()

		l.cut() // What a failed write has left in the system's cache must not have counted as stored.
		l.boot(1, 2, 3)
		l.serving(1, 2, 3)
		l.finish(1, 2, 3)
	})
}
