package web

import (
	"container/list"
	"sync"
)

// silent are the connections that have not said yet what they are for. When there are too many, the
// oldest is closed: a client that wants something says so at once. One of the same address as the
// new one goes first, so that nobody who opens many closes those of others.
type silent struct {
	most int
	mu   sync.Mutex
	all  list.List // of *portConn, the oldest first
}

func (s *silent) add(c *portConn) *list.Element {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all.Len() >= s.most {
		goes := s.all.Front()
		for at := goes; at != nil; at = at.Next() {
			if addressOf(at.Value.(*portConn).RemoteAddr()) == addressOf(c.RemoteAddr()) {
				goes = at
				break
			}
		}
		_ = s.all.Remove(goes).(*portConn).cut()
	}
	return s.all.PushBack(c)
}

func (s *silent) remove(at *list.Element) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all.Remove(at) // nothing happens if it was closed
}
