package consensus

import (
	"fmt"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"exchange/rdmaio"

	"github.com/cockroachdb/datadriven"
)

// story runs a golden test from testdata. A story has these commands, and each command refuses
// arguments that it does not know:
//
//	cluster n=3 [led] [torn] [log=16384] [window=4096] [payload=512] [pin=3ms] [push=10us]
//	        [layout-of=2] [disks=2] [heartbeat=50us] [older]
//	                         starts n replicas. With led, replica 1 already leads. With torn,
//	                         every WRITE becomes visible in two halves. layout-of gives one
//	                         replica another log size. disks sets Config.DiskCopies. With older, a
//	                         grant has no description, so a candidate takes all its phases
//	run 10ms                 advances the time
//	until leader=1 | followers=1:2 | applied=2:5 | voter=3 | waiting=2 | behind=3 [within=20ms]
//	                         advances the time until the condition is true, or fails. In 1:2,
//	                         1 is the replica and 2 is the count. waiting means that the
//	                         replica is a candidate, and behind that it needs a state
//	propose 1                proposes each of the following lines as a payload
//	load 1 count=100 [size=100]
//	                         proposes entries as fast as possible, and prints only totals
//	crash 1 [unnoticed]      ends the process. With unnoticed, the peers are not notified
//	restart 1                starts the replica again without its memory, as a learner
//	state 1 from=2           installs the state of another replica's application
//	pause 1 | wake 1         act like SIGSTOP and SIGCONT. A paused replica still gets WRITEs
//	hold 1 | take 1          make the application stop and continue applying entries
//	cut 1 2 | cut 1->2       cuts a link in both directions, or in one
//	heal | heal 1 2          repairs all links, or one
//	delay 1->2 1ms           adds latency in one direction
//	unfence 1 2 | fence 1 2  make replica 1 unable, or able again, to stop the WRITEs of 2
//	handover 1 [to=2]        asks the leader to hand over
//	tear 1->2                advances the time without polls, until half a WRITE has arrived
//	sync 1                   marks all applied entries as stored on the replica's disk
//	disks                    prints the stored and durable indexes that each replica knows
//	status | reasons         print each replica's status, or only the reason for its role
//	log 2                    prints the entries in a log, even of a dead replica
//	everywhere TEXT          fails unless all live replicas have applied the payload
//	nowhere TEXT             fails if any replica has ever applied the payload
//	leaders ID …             fails unless exactly these of the unpaused replicas lead
type story struct {
	*stage
	d *datadriven.TestData
}

func TestStories(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		if !strings.HasSuffix(path, ".txt") {
			return
		}
		s := &story{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.d = d
			if d.Cmd == "cluster" {
				s.stage = s.cluster(t)
			}
			if s.stage == nil {
				d.Fatalf(t, "a story begins with cluster")
			}
			s.t = t
			s.do()
			return s.told()
		})
	})
}

func (s *story) do() {
	s.t.Helper()
	words := map[string]func(){
		"cluster": func() {}, "run": s.letRun, "until": s.waitFor, "propose": s.proposeLines, "load": s.load, "crash": s.crashOne,
		"restart": s.restart, "state": s.takeState, "pause": s.pause, "wake": s.pause, "hold": s.hold, "take": s.hold, "cut": s.cut,
		"heal": s.heal, "delay": s.delay, "unfence": s.unfence, "fence": s.unfence, "tear": s.tear, "handover": s.handover, "status": s.tellStatus,
		"sync": s.sync, "disks": s.tellDisks,
		"log": s.tellLog, "reasons": s.tellReasons, "everywhere": s.everywhere, "nowhere": s.nowhere, "leaders": s.leaders,
	}
	f := words[s.d.Cmd]
	if f == nil {
		s.d.Fatalf(s.t, "no such word; there are %v", sortedKeys(words))
	}
	f()
}

func sortedKeys(m map[string]func()) []string {
	var k []string
	for w := range m {
		k = append(k, w)
	}
	sort.Strings(k)
	return k
}

// args returns the command's plain arguments, which are those without a value. The parameter words
// is their expected count, or -1 for any count. The test fails if the count differs, or if a
// key=value argument has a key that is not in the parameter settings.
func (s *story) args(words int, settings ...string) []string {
	s.t.Helper()
	var plain []string
	for _, a := range s.d.CmdArgs {
		if len(a.Vals) == 0 {
			plain = append(plain, a.Key)
		} else if !strings.Contains(" "+strings.Join(settings, " ")+" ", " "+a.Key+" ") {
			s.d.Fatalf(s.t, "no setting %q here; there are %v", a.Key, settings)
		}
	}
	if words >= 0 && len(plain) != words {
		s.d.Fatalf(s.t, "%d words wanted behind %s, %d found: %v", words, s.d.Cmd, len(plain), plain)
	}
	return plain
}

func (s *story) setting(key, otherwise string) string {
	if a, ok := s.d.Arg(key); ok && len(a.Vals) == 1 {
		return a.Vals[0]
	}
	return otherwise
}

func (s *story) number(text string) int {
	s.t.Helper()
	v, err := strconv.Atoi(text)
	if err != nil {
		s.d.Fatalf(s.t, "%q is no number", text)
	}
	return v
}

func (s *story) time(text string) time.Duration {
	s.t.Helper()
	v, err := time.ParseDuration(text)
	if err != nil {
		s.d.Fatalf(s.t, "%q is no time", text)
	}
	return v
}

// replica parses the id of a replica, and fails unless that replica is running.
func (s *story) replica(text string) int {
	s.t.Helper()
	id := s.number(text)
	if id < 1 || id > s.size || s.nodes[id] == nil {
		s.d.Fatalf(s.t, "no replica %q runs", text)
	}
	return id
}

func (s *story) cluster(t *testing.T) *stage {
	s.stage = &stage{t: t}
	plain := s.args(-1, "n", "log", "window", "payload", "pin", "push", "layout-of", "disks", "heartbeat")
	fabric, led, older := calmFabric(), false, false
	for _, w := range plain {
		switch w {
		case "torn":
			fabric.TornWrite = 1
		case "led":
			led = true
		case "older":
			older = true
		default:
			s.d.Fatalf(t, "no word %q here", w)
		}
	}
	c := smallConfig()
	c.LogBytes = s.number(s.setting("log", fmt.Sprint(c.LogBytes)))
	c.WindowBytes = s.number(s.setting("window", fmt.Sprint(c.WindowBytes)))
	c.MaxPayload = s.number(s.setting("payload", fmt.Sprint(c.MaxPayload)))
	c.MaxLogPin = int64(s.time(s.setting("pin", "3ms")))
	c.CommitPush = int64(s.time(s.setting("push", "10us")))
	c.DiskCopies = s.number(s.setting("disks", "0"))
	c.HeartbeatInterval = int64(s.time(s.setting("heartbeat", "50us")))
	odd := s.number(s.setting("layout-of", "0"))
	g := newStage(t, s.number(s.setting("n", "3")), fabric, func(id int) Config {
		own := c
		if id == odd {
			own.LogBytes *= 2
		}
		return own
	})
	if older {
		g.wrap = func(_ int, p rdmaio.Provider) rdmaio.Provider { return withOlder(p, ^Seats(0)) }
	}
	g.startAll()
	if led {
		g.must("a leader at first", 20*time.Millisecond, func() bool { return g.leads(1, g.size-1) && !g.nodes[1].lead.draining })
		g.lines = g.lines[:0]
	}
	head := "    time   "
	for id := 1; id <= g.size; id++ {
		head += fmt.Sprintf("  %d ", id)
	}
	g.lines = append(g.lines, head)
	if led {
		g.say(1, "leads, number %s, and all others are confirmed", number(g.nodes[1].lead.proposal))
	}
	return g
}
