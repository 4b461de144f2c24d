package oldids

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"
)

// Peer asks another replica for the file with a mark. That answers with Store.Open.
type Peer func(mark uint64) (io.ReadCloser, error)

const (
	// fetchPatience is how long Complete waits for a peer that has a file: it may be starting, or
	// still writing it.
	fetchPatience = 30 * time.Second
	fetchPause    = 200 * time.Millisecond
)

// Open gives a file for another replica.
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

// Complete sees to it that the store has the tables that a state has forgotten. Without one of
// them a replica would take an order twice, so it must not use the state.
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
			if s.stopped() != nil || !s.paced || time.Since(began) > fetchPatience {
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

// fetch copies a file from the first peer that has a sound one.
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

// repair replaces a file that could not be read, unless that is under way.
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

// copyFile puts a file into a folder, if all of it is sound. It ends with an error of stopped.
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

// checkFile reads the index and all buckets.
func checkFile(file content, mark uint64, stopped func() error) (*index, error) {
	x, err := readIndex(file, mark)
	for k := 0; err == nil && k < len(x.ends); k++ {
		_, err = x.readBucket(file, k)
		err = errors.Join(err, stopped())
	}
	return x, err
}
