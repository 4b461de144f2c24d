//go:build long && power

package endtoend

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"exchange/internal/config"
	"exchange/internal/records"
)

// archiveDisk is the id of the disk that gets moved days, backups and exports.
const archiveDisk = 9

// startAlone starts a cluster of one replica, and its clients.
func startAlone(t *testing.T, fs fileSystem) *powerLoad {
	p := newPowered(t, fs, func(c *config.Config) { c.Members = c.Members[:1] })
	p.boot(1)
	p.serving(1)
	l := p.newLoad()
	l.resume()
	return l
}

// closeDay trades, begins a new day, and returns the old day's folder when that can be moved.
func (l *powerLoad) closeDay() (folder string) {
	l.t.Helper()
	l.goesOn()
	l.pause() // A change of day would end a resting order.
	before := len(l.closedDays())
	l.admin("", "new-day", "--id", freshID())
	l.resume()
	l.until("the day is closed", func() bool { return len(l.closedDays()) > before })
	return l.closedDays()[before].Dir
}

func (p *powered) closedDays() []records.Folder {
	c := p.cfg[1]
	days, err := records.Closed(c.JournalDir())
	noError(p.t, err)
	return days
}

func anyFileMatches(pattern string) bool {
	names, _ := filepath.Glob(pattern)
	return len(names) > 0
}

// moveSteps tell from the files how far the move of a day's folder to its copy has got.
var moveSteps = []func(day, copied string) bool{
	func(_, copied string) bool { return anyFileMatches(copied + "/*.new/*") },
	func(_, copied string) bool { return anyFileMatches(copied + "/*/note") },
	func(_, copied string) bool { return anyFileMatches(copied + "/*[0-9]") },
	func(day, copied string) bool {
		list, _ := os.ReadFile(filepath.Join(filepath.Dir(day), "gone"))
		return bytes.Contains(list, []byte(copied))
	},
	func(day, _ string) bool { return !anyFileMatches(day + "/*[0-9]") },
}

// Each day must stay readable, at the replica or in the archive, wherever a cut hits its move.
func TestPowerCutInAMoveOfRecords(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := startAlone(t, fs)
		archive := filepath.Join(l.disk(archiveDisk).dir, "archive", "exchange")
		move := []string{"records", "move", "-c", l.file[1], "--to", archive}
		restart := func() {
			l.boot(1)
			l.serving(1)
			succeeds(t, "", "records", "-c", l.file[1]) // It fails if a day is missing.
		}
		for step, reached := range moveSteps {
			day := l.closeDay()
			j := l.begin(move...)
			for !j.hasEnded() && !reached(day, filepath.Join(archive, filepath.Base(day))) {
				time.Sleep(50 * time.Microsecond)
			}
			l.cutWithin(500*time.Microsecond, j)
			if j.status > 0 {
				t.Fatalf("records move: status %d: %s", j.status, &j.output)
			}
			t.Logf("after the cut at step %d, the replica has %d closed days", step+1, len(l.closedDays()))
			restart()
		}

		l.closeDay()
		succeeds(t, "", move...)
		l.cut()
		restart()

		// The operator has copied a day by hand, and nothing has synced that copy.
		day := l.closeDay()
		noError(t, os.CopyFS(filepath.Join(archive, filepath.Base(day)), os.DirFS(day)))
		succeeds(t, "", move...)
		l.cut()
		restart()

		expectOutput(t, 0, []string{"records", "verify", "--dir", archive}, fmt.Sprint("days: ", len(moveSteps)+2))
		if left := l.closedDays(); len(left) > 0 {
			t.Errorf("these days were moved, and are still at the replica: %+v", left)
		}
		l.finish(1)
	})
}

// Another program leaves each disk less than records.keep_free_bytes, and later frees it.
func TestPowerAllDisksFullButForTheReserve(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := startTrading(t, fs)
		l.tolerateRejects()
		for _, d := range l.disks {
			d.fillUpTo(int64(l.cfg[1].Records.KeepFreeBytes) - 16<<20)
		}
		l.untilDisksFull(true)
		deposits := l.counts()["deposits"]
		l.until("orders are rejected, and deposits go on", func() (rejected bool) {
			o := l.sessions["OUCH1"]
			o.locked(func() { rejected = len(o.rejected) > 0 })
			return rejected && l.counts()["deposits"] >= deposits+20
		})
		l.freeDisks()
		l.untilDisksFull(false)
		l.finish(1, 2, 3)
	})
}

// What a command has written to a file must outlast a cut that follows the command at once.
func TestPowerCutAfterACommandHasWrittenAFile(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, fs fileSystem) {
		l := startAlone(t, fs)
		l.closeDay()
		l.pause()
		l.end(1)
		target := l.disk(archiveDisk)
		writes := func(name string, command ...string) {
			t.Helper()
			path := filepath.Join(target.dir, name)
			succeeds(t, "", append(command, "-o", path)...)
			written := contents(t, path)
			cutPower(t, []*loopDisk{target}, func(syscall.Signal) {}, func() {})
			if !anyFileMatches(path) || contents(t, path) != written {
				t.Errorf("the cut has changed or removed %s, which %v wrote", name, command)
			}
		}
		writes("backup", "backup", "-c", l.file[1])
		writes("trades.csv", "trades", "--day", "all", "--full-speed", "-c", l.file[1])
		writes("commands.csv", "journal", "export", "-c", l.file[1])
		writes("flow", "generate", "--records", "5000")

		// The command accepts a file with the same contents, which nothing has synced.
		text, err := os.ReadFile(filepath.Join(target.dir, "flow"))
		noError(t, err)
		noError(t, os.WriteFile(filepath.Join(target.dir, "copied"), text, 0o600))
		writes("copied", "generate", "--records", "5000")
	})
}
