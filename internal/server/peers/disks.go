package peers

import "time"

// The daily records are never removed for lack of space, so the market must stop growing before the
// disks are full. Each replica says in its answers whether it lacks room. Every replica counts the
// voters, so a new leader knows the result at once.

// roomLasts is how long a silent voter still counts as one that has room. A few missed answers must
// not stop the market.
const roomLasts = 10 * time.Second

// voterDisk is what a replica has last said about its disk.
type voterDisk struct {
	lacksRoom bool
	at        time.Time
}

func (s *Monitor) noteDisk(id int, lacksRoom bool, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disks[id] = voterDisk{lacksRoom, at}
}

func (s *Monitor) lacksRoom() bool { return s.r.LacksRoom != nil && s.r.LacksRoom() }

// judgeDisks decides whether the disks are full. They are full if a running voter lacks room, and
// the running voters that have room are no majority. The market would then lose its quorum when the
// short disks have filled up, and could not even take cancels.
func (s *Monitor) judgeDisks(now time.Time) {
	s.noteDisk(s.cfg.ID, s.lacksRoom(), now)
	s.mu.Lock()
	defer s.mu.Unlock()
	short, withRoom := 0, 0
	for _, m := range s.cfg.Current() {
		switch disk := s.disks[m.ID]; {
		case !m.Votes() || now.Sub(disk.at) > roomLasts:
		case disk.lacksRoom:
			short++
		default:
			withRoom++
		}
	}
	s.disksFull.Store(short > 0 && withRoom < s.cfg.Seats().Majority())
}

// DisksFull reports whether too few voters have disk space for new orders. s may be nil.
func (s *Monitor) DisksFull() bool { return s != nil && s.disksFull.Load() }
