package archive

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/internal/disk"
)

var rewrite = flag.Bool("rewrite", false, "stores an archive in the newest format, if there is none")

// inFormat1 rewrites the replica's archive in format 1, and returns the restarted replica.
func (r *replica) inFormat1() *replica {
	written := map[string][]byte{}
	for name := range sizes(r.o.Dir) {
		blocks, index := name+blocksSuffix, name+indexSuffix
		r.must(r.files(name).eachBlock(func(_ uint64, e entry, data []byte, _ bool) error {
			e.offset = uint64(len(written[blocks]))
			written[blocks], written[index] = append(written[blocks], data...), e.appendTo(written[index])
			return nil
		}))
	}
	r.must(errors.Join(Remove(r.o.Dir), makeDir(r.o.Dir)))
	for name, content := range written {
		r.must(os.WriteFile(filepath.Join(r.o.Dir, name), content, 0o600))
	}
	again := start(r.t, r.o.Dir, r.sources...)
	again.o.Peers = r.o.Peers
	again.save()
	return again
}

func smallSegments(t *testing.T) {
	usual := segmentBytes
	segmentBytes = 64 << 10
	t.Cleanup(func() { segmentBytes = usual })
}

// wide returns streams whose blocks have about 5 kB.
func wide(count int) (all []*memory, sources []Source) {
	for i := range count {
		m := newMemory(fmt.Sprint("session-", i+1))
		m.width = 5000 + i
		all, sources = append(all, m), append(sources, m)
	}
	return all, sources
}

// growAll adds blocks to the streams in turn, so that each segment has blocks of all.
func (r *replica) growAll(all []*memory, blocks int) {
	for range blocks {
		for _, m := range all {
			m.next += BlockMessages
		}
		r.save()
	}
}

func (r *replica) diskBytes() (total int64) {
	for _, name := range listFiles(r.o.Dir) {
		total += fileSize(filepath.Join(r.o.Dir, name))
	}
	return total
}

func (r *replica) hasOnlyTheLog() {
	r.t.Helper()
	if old := oldStreams(r.o.Dir); len(old) > 0 {
		r.t.Errorf("%q have files of their own", old)
	}
}

// A replica that opens stored data replays its journal, and so adds blocks before any has moved.
func TestFormat1IsContinuedInTheLog(t *testing.T) {
	m, r, _ := pair(t, "session-1")
	r = r.inFormat1()
	old := r.files(m.name).old.bytes()
	grow(m, 40*BlockMessages+1, r)
	r.must(r.Flush(func() bool { return true }))
	if now := r.files(m.name).old.bytes(); now != old {
		t.Errorf("the files of format 1 had %d bytes, and have %d", old, now)
	}
	restarted := start(t, r.o.Dir, m)
	restarted.has(m, 1)
	restarted.lacks()
}

func TestABlockOfFormat1IsRepairedInTheLog(t *testing.T) {
	m, r, _ := pair(t, "session-1")
	r = r.inFormat1()
	r.spoil(m, 7)
	r.has(m, 1)
	r.migrate()
	r.hasOnlyTheLog()
	start(t, r.o.Dir, m).has(m, 1)
}

func TestACopyOfFormat1HasOnlyTheLog(t *testing.T) {
	m, r, _ := pair(t, "session-1")
	backup := t.TempDir()
	r.must(Copy(t.Context(), r.inFormat1().o.Dir, backup, false, func(_, _ int64) {}))
	restored := start(t, backup, m)
	restored.hasOnlyTheLog()
	restored.has(m, 1)
}

func TestAllStreamsShareOneFile(t *testing.T) {
	all, sources := wide(20)
	all[0].width = 3 * bufferBytes / 2
	r := start(t, t.TempDir(), sources...)
	r.growAll(all, 6)
	if got := listFiles(r.o.Dir); !slices.Equal(got, []string{segmentName(1), indexName}) {
		t.Errorf("the files are %q", got)
	}
	for _, exact := range []bool{false, true} {
		backup := t.TempDir()
		r.must(Copy(t.Context(), r.o.Dir, backup, exact, func(_, _ int64) {}))
		restored := start(t, backup, sources...)
		restored.lacks()
		for _, m := range all[1:] {
			restored.has(m, 1)
		}
	}
}

// counted is a source that remembers which messages the archive has released.
type counted struct {
	*memory
	saved *uint64
}

func (c counted) Saved(number uint64) { *c.saved = number }

func TestMemoryKeepsTheBlocksThatCouldNotBeWritten(t *testing.T) {
	m := counted{newMemory("session-1"), new(uint64)}
	r := start(t, t.TempDir(), m)
	goOn := func() bool { return true }
	m.next = BlockMessages + 1
	r.must(r.Flush(goOn))
	segment := filepath.Join(r.o.Dir, segmentName(1))
	r.must(errors.Join(os.Rename(segment, segment+".away"), os.Mkdir(segment, 0o700)))
	m.next += BlockMessages
	for range 2 {
		r.save()
		if r.CannotSave() == nil || *m.saved > BlockMessages || r.Synced(m, 1) > BlockMessages {
			t.Fatalf("%d messages count as saved, with the error %v", *m.saved, r.CannotSave())
		}
	}
	if r.Flush(goOn) == nil {
		t.Error("a flush succeeds")
	}
	r.must(errors.Join(os.Remove(segment), os.Rename(segment+".away", segment), r.Flush(goOn)))
	if *m.saved != 2*BlockMessages || r.Synced(m, 1) != 2*BlockMessages {
		t.Errorf("%d messages are saved, and %d are synced", *m.saved, r.Synced(m, 1))
	}
	r.lacks()
}

func TestAFailedSyncConcernsAllStreams(t *testing.T) {
	all, sources := wide(2)
	r := start(t, t.TempDir(), sources...)
	r.growAll(all, 2)
	syncFile = func(*os.File) error {
		syncFile = disk.Sync
		return os.ErrInvalid
	}
	r.sync()
	for _, m := range all {
		if synced := r.Synced(m, 1); synced != 0 {
			t.Errorf("%d messages of %s count as synced", synced, m.name)
		}
	}
	r.must(r.Flush(func() bool { return true }))
}

// crashImages runs some work, and returns what the archive's directory could contain after a kill
// or a power cut at each of its steps. After a power cut, the index and the segments each have
// either their synced or their newest content.
func (r *replica) crashImages(work func()) (images []map[string]string) {
	read := func() map[string]string {
		files := map[string]string{}
		for _, name := range listFiles(r.o.Dir) {
			b, err := os.ReadFile(filepath.Join(r.o.Dir, name))
			r.must(err)
			files[name] = string(b)
		}
		return files
	}
	synced := read()
	afterStep = func() {
		for _, lost := range [][]string{nil, {indexName}, {segmentSuffix}, {indexName, segmentSuffix}} {
			image := read()
			for name := range image {
				if slices.ContainsFunc(lost, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) {
					image[name] = synced[name]
				}
			}
			if !slices.ContainsFunc(images, func(other map[string]string) bool { return maps.Equal(other, image) }) {
				images = append(images, image)
			}
		}
	}
	syncFile = func(file *os.File) error {
		afterStep()
		name := filepath.Base(file.Name())
		synced[name] = read()[name]
		return nil
	}
	defer func() { afterStep, syncFile = func() {}, disk.Sync }()
	work()
	afterStep()
	return images
}

// restartFrom starts an archive on a crash image. Its streams must be whole before and after it has
// finished the work.
func restartFrom(t *testing.T, image map[string]string, all []*memory, sources []Source) *replica {
	r := start(t, t.TempDir(), sources...)
	for name, content := range image {
		r.must(os.WriteFile(filepath.Join(r.o.Dir, name), []byte(content), 0o600))
	}
	r.removeOrphanedIndexes()
	for range 2 {
		r.lacks()
		for _, m := range all {
			r.has(m, 1)
		}
		r.migrate()
		r.makeRoom()
		r.makeRoom()
	}
	r.hasOnlyTheLog()
	return r
}

func TestAMigrationSurvivesACrashAtEachStep(t *testing.T) {
	smallSegments(t)
	all, sources := wide(2)
	r := start(t, t.TempDir(), sources...)
	r.growAll(all, 20)
	r = r.inFormat1()
	r.growAll(all, 2)
	r.sync()
	images := r.crashImages(r.migrate)
	r.hasOnlyTheLog()
	if len(images) < 12 || len(r.warnings) > 0 {
		t.Errorf("%d crash images; warnings: %q", len(images), r.warnings)
	}
	for _, image := range images {
		restartFrom(t, image, all, sources)
	}
}

func TestAMigrationKeepsGapsAndTheirMarks(t *testing.T) {
	m, r, peer := pair(t, "session-1")
	r = r.inFormat1()
	r.spoil(m, 2)
	peer.spoil(m, 2)
	r.Read(m, 600)
	r.migrate()
	r = start(t, r.o.Dir, m)
	if older, _ := r.Read(m, 1); older == nil || r.files(m.name).old.exist() {
		t.Errorf("the first block is %q, and the files are %q", older, listFiles(r.o.Dir))
	}
	r.lacks(Gap{m.name, 513, 768, Gone})
}

func TestAResetDuringAMigrationKeepsTheNewBlocks(t *testing.T) {
	_, r, _ := pair(t, "session-1")
	r = r.inFormat1()
	reset := &memory{name: "session-1", next: 1, forks: 1}
	afterStep = func() {
		afterStep, r.sources = func() {}, []Source{reset}
		grow(reset, 3000, r)
	}
	r.migrate()
	start(t, r.o.Dir, reset).has(reset, 1)
	r.hasOnlyTheLog()
}

func TestTheSpaceOfResetStreamsIsFreedDespiteACrash(t *testing.T) {
	smallSegments(t)
	all, sources := wide(4)
	r := start(t, t.TempDir(), sources...)
	r.growAll(all, 10)
	for i, m := range all[1:] {
		all[1+i] = &memory{name: m.name, next: 1, forks: 1}
		sources[1+i] = all[1+i]
	}
	r.growAll(all, 5)
	r.sync()
	before := r.diskBytes()
	for _, image := range r.crashImages(r.makeRoom) {
		if left := restartFrom(t, image, all, sources).diskBytes(); left > 2*before/3 {
			t.Errorf("%d of %d bytes are left", left, before)
		}
	}
}

func TestTheLogStaysWithinItsLimit(t *testing.T) {
	smallSegments(t)
	all, sources := wide(3)
	r := start(t, t.TempDir(), sources...)
	r.room = 1 << 20
	for range 30 {
		r.growAll(all, 5)
		r.makeRoom()
		r.makeRoom()
		// The limit does not count the index's free pages, and the padding of each segment.
		if size := r.diskBytes(); size > r.room+r.room/10 {
			t.Fatalf("the files have %d bytes", size)
		}
	}
	if r.Bytes() < r.room/2 {
		t.Errorf("only %d bytes are left", r.Bytes())
	}
	for _, m := range all {
		r.has(m, r.First(m))
	}
}

// A power cut has undone the freeing of a page, but not the writing of its successor.
func TestAPageThatComesBackHidesNoLaterBlocks(t *testing.T) {
	old, reset := newMemory("feed"), &memory{name: "feed", next: 1, forks: 1}
	r := start(t, t.TempDir(), old)
	grow(old, 2000, r)
	path := filepath.Join(r.o.Dir, indexName)
	page, err := os.ReadFile(path)
	r.must(errors.Join(err, os.WriteFile(path, bytes.Repeat(page, 2), 0o600)))
	grow(reset, 2000, start(t, r.o.Dir, reset))
	start(t, r.o.Dir, reset).has(reset, 1)
}

// Never store an existing folder again.
func TestStoredArchives(t *testing.T) {
	first, second := newMemory("feed"), newMemory("session-7")
	const newest = "testdata/format2"
	if _, err := os.Stat(newest); *rewrite && err != nil {
		start(t, newest, first, second).growAll([]*memory{first, second}, 20)
	}
	first.next, second.next = 20*BlockMessages+1, 20*BlockMessages+1
	r := start(t, filepath.Join(t.TempDir(), "archive"), first, second)
	r.must(os.CopyFS(r.o.Dir, os.DirFS(newest)))
	r.has(first, 1)
	r.has(second, 1)
	r.lacks()
}

// Saving block 0 removes all blocks of the stream, also those whose index entries were just read.
func TestLaterBlocksSurviveTheRepairOfTheFirst(t *testing.T) {
	dir, m := t.TempDir(), newMemory("feed")
	m.next, m.width = 3*BlockMessages+1, writtenAtOnce
	first := start(t, dir, m)
	first.save()
	blocks, _ := first.paths(m)
	first.must(useFile(blocks, os.O_WRONLY, func(file *os.File) error {
		_, err := file.WriteString("damage")
		return err
	}))

	again := start(t, dir, m)
	again.save()
	for block := range uint64(3) {
		if _, _, err := again.files(m.name).block(block); err != nil {
			t.Error(err)
		}
	}
}

// A backup or a check reads the files of a running replica, which may move blocks at any time.
func TestBlocksThatMoveAreCopiedAndChecked(t *testing.T) {
	smallSegments(t)
	prepare := func(migrates bool) (_ *replica, kept []*memory, progress func(_, _ int64)) {
		all, sources := wide(5)
		r := start(t, t.TempDir(), sources...)
		r.growAll(all, 10)
		if migrates {
			r = r.inFormat1()
		}
		r.growAll(all[4:], 1)
		for _, m := range all[2:] {
			r.must(r.stream(m.name).drop())
		}
		r.sources = sources[:2]
		return r, all[:2], func(_, _ int64) {
			r.migrate()
			r.makeRoom()
		}
	}
	for _, migrates := range []bool{false, true} {
		r, _, progress := prepare(migrates)
		if found, err := Check(t.Context(), r.o.Dir, r.sources, progress); len(found) > 0 || err != nil {
			t.Errorf("with migration %v, the check finds %v: %v", migrates, found, err)
		}
		r, kept, progress := prepare(migrates)
		backup := t.TempDir()
		r.must(Copy(t.Context(), r.o.Dir, backup, false, progress))
		restored := start(t, backup, r.sources...)
		for _, m := range kept {
			restored.has(m, 1)
		}
	}
}
