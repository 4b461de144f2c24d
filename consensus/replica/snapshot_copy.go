package replica

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
)

// A leader does not save its own state while others run, since its clients would have to wait. It
// copies the snapshots that a follower has saved, so that its journal does not grow for as long as
// it leads.

const (
	copyEvery = time.Second           // how often it asks
	copyPart  = 1 << 20               // copied without a pause
	copyPause = 10 * time.Millisecond // the pause, which leaves the network to the log
)

// copySnapshot saves a snapshot of another member that is newer than the last one here. ErrGone:
// there is none yet.
func (s *storage) copySnapshot(last consensus.Position) (at consensus.Position, err error) {
	client := s.r.cfg.httpClient(0, headerTimeout)
	defer client.CloseIdleConnections()
	gone := false
	for _, m := range s.r.others() {
		at, from := last, s.r.answers(m)
		if from == nil {
			at, from = s.copySnapshotFrom(client, m, last)
		}
		if from == nil {
			return at, nil
		}
		if errors.Is(from, ErrGone) {
			gone = true // it will have one
			continue
		}
		err = errors.Join(err, fmt.Errorf("copy a snapshot of replica %d: %w", m.ID, from))
	}
	if gone || err == nil {
		err = ErrGone
	}
	return last, err
}

func (s *storage) copySnapshotFrom(client *http.Client, m Member, last consensus.Position) (at consensus.Position, err error) {
	life := *s.r.life.Load()
	body, err := httpGet(life, client, m.State, fmt.Sprintf("/v1/state?saved=%d&after=%d", s.journal.Last().Index, last.Index))
	if err != nil {
		return at, err
	}
	defer body.Close()
	state, at, err := openChunks(body, stateMagic)
	if err != nil {
		return at, err
	}
	if at.Index <= last.Index {
		return at, ErrGone
	}
	own, err := s.recordAt(at.Index)
	if err == nil && own.After != at {
		err = fmt.Errorf("its entry %d is not that of this journal", at.Index)
	}
	if err != nil {
		return at, err
	}
	about := journal.Snapshot{At: at, Epoch: own.Epoch, Version: own.Version, Members: state.members}
	return at, s.journal.SaveSnapshotAs(about, s.pacedFrom(at, stream{&paced{s: s, r: state}}))
}

// recordAt reads one record.
func (s *storage) recordAt(index uint64) (journal.Record, error) {
	records, err := s.read(index - 1)
	if err != nil {
		return journal.Record{}, err
	}
	defer records.Close()
	return records.Next()
}

// paced reads with pauses, also while the snapshot is urgent, and ends with the replica.
type paced struct {
	s    *storage
	r    io.Reader
	read int // since the last pause
}

func (p *paced) Read(b []byte) (int, error) {
	if p.read >= copyPart {
		p.read = 0
		if !p.s.rest(copyPause) {
			return 0, ErrStopping
		}
	}
	n, err := p.r.Read(b)
	p.read += n
	return n, err
}
