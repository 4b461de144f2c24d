package oldids

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"
)

// A Peer downloads the file with the given mark from another replica, which serves it with
// Store.Open.
type Peer func(mark uint64) (io.ReadCloser, error)

const (
	// fetchTimeout is how long Complete keeps asking the peers for a file. A peer may still be
	// starting, or writing that file.
	fetchTimeout = 30 * time.Second
	fetchPause   = 200 * time.Millisecond
)

// Open opens the file with the given mark, so that it can be sent to another replica.
func (s *Store) Open(mark uint64) (io.ReadCloser, error) {
	file, err := s.folder.open(mark)
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(file, 0, file.Size()), file}, nil
}

// Complete makes sure that the store has the tables with the given marks, and fetches missing files
// from other replicas. If it fails, the replica must not use the state that refers to these tables,
// because it could accept an order twice.
func (s *Store) Complete(marks []uint64) error {
	s.mu.Lock()
	s.needed[1] = marks
	s.mu.Unlock()
	for _, mark := range marks {
		if s.writes(mark) || s.Has(mark) {
			continue
		}
		x, err := s.load(mark)
		if err == nil {
			s.add(x)
			continue
		} else if !errors.Is(err, fs.ErrNotExist) {
			s.o.Warn(s.about(mark, err))
		}
		for began := time.Now(); ; time.Sleep(fetchPause) {
			failed := s.fetch(mark)
			if failed == nil {
				break
			}
			if s.stopped() != nil || !s.paced || time.Since(began) > fetchTimeout {
				return fmt.Errorf("%w. Start a replica that has the file, or copy it from a backup. The others: %w", s.about(mark, err), failed)
			}
		}
	}
	return nil
}

func (s *Store) about(mark uint64, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.New("it is missing")
	}
	return fmt.Errorf("%s has older client ids of today, and %w", directory(s.o.Dir).path(mark), err)
}

// fetch downloads a file from the first peer that has an intact copy.
func (s *Store) fetch(mark uint64) error {
	var peers []Peer
	if s.o.Peers != nil {
		peers = slices.Collect(s.o.Peers)
	}
	failed := []error{}
	for _, peer := range peers {
		from, err := peer(mark)
		if err == nil {
			var x *index
			x, err = copyFile(s.folder, mark, from, s.stopped)
			from.Close()
			if err == nil {
				s.add(x)
				return nil
			}
		}
		failed = append(failed, err)
	}
	if len(failed) == 0 {
		return errors.New("there is no other replica")
	}
	return errors.Join(failed...)
}

// repair replaces an unreadable file by another replica's copy. It does nothing if that file is
// already being repaired.
func (s *Store) repair(mark uint64, why error) {
	s.mu.Lock()
	busy := s.fetching[mark]
	s.fetching[mark] = true
	s.mu.Unlock()
	if busy {
		return
	}
	if err := s.fetch(mark); err != nil {
		s.o.Warn(fmt.Errorf("%w; sessions that ask for them wait until a replica has the file: %w", s.about(mark, why), err))
	} else {
		s.o.Warn(fmt.Errorf("%w; it was replaced by that of another replica", s.about(mark, why)))
	}
	s.mu.Lock()
	delete(s.fetching, mark)
	s.mu.Unlock()
}

// copyFile stores a downloaded file in a folder if all its checksums are right, and returns its
// index. It gives up as soon as the function stopped returns an error.
func copyFile(to folder, mark uint64, from io.Reader, stopped func() error) (x *index, err error) {
	err = to.create(mark, func(w io.Writer) error { return copyAll(w, from, stopped) }, func(file content) (err error) {
		x, err = checkFile(file, mark, stopped)
		return err
	})
	return x, err
}

func copyAll(w io.Writer, from io.Reader, stopped func() error) error {
	for stopped() == nil {
		if _, err := io.CopyN(w, from, syncBytes); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
	return stopped()
}

// checkFile verifies the checksums of a file's index and of all its buckets, and returns the index.
func checkFile(file content, mark uint64, stopped func() error) (*index, error) {
	x, err := readIndex(file, mark)
	for k := 0; err == nil && k < len(x.ends); k++ {
		_, err = x.readBucket(file, k)
		err = errors.Join(err, stopped())
	}
	return x, err
}
