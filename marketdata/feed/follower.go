package feed

import (
	"fmt"
	"slices"
	"sync/atomic"
)

// Follower wakes a goroutine when messages are published. The goroutine must call Arm, check the
// store once more, and only then wait on C:
//
//	for {
//		f.Arm()
//		if store.Next() > seen {
//			… read what is new …
//			continue
//		}
//		<-f.C
//	}
//
// No wake-up is lost, but a wake-up may come for messages that the goroutine has already read.
type Follower struct {
	// C receives a value when messages are published after Arm, unless the follower was registered
	// with a function that replaces C.
	C     chan struct{}
	store *Store
	armed atomic.Bool
	// direct is an optional function that the store calls instead of sending to C.
	direct func()
	// The function express, if not nil, may handle new messages on the publishing goroutine, so
	// that no wake-up is needed. See FollowExpress.
	express func() bool
}

// Follow registers a follower. It returns an error if the store already has MaxFollowers.
func (s *Store) Follow() (*Follower, error) { return s.FollowWith(nil) }

// FollowWith is like Follow, but the store calls the given function instead of sending to C. This
// suits a follower that wakes several goroutines. The function runs on the goroutine that calls
// Wake or Publish, and must not block for long.
func (s *Store) FollowWith(wake func()) (*Follower, error) { return s.follow(wake, nil) }

// FollowExpress is like FollowWith, and adds a fast path. If the follower has called Arm, Publish
// first calls the function express on the writer's own thread. That function must not block. If it
// returns true, it has handled all new messages, and the follower gets no wake-up. The function
// wake may be nil, and the store then sends to C.
func (s *Store) FollowExpress(express func() bool, wake func()) (*Follower, error) {
	return s.follow(wake, express)
}

func (s *Store) follow(wake func(), express func() bool) (*Follower, error) {
	s.following.Lock()
	defer s.following.Unlock()
	old := *s.followers.Load()
	if len(old) == MaxFollowers {
		return nil, fmt.Errorf("feed: more than %d followers: let one of them wake the others", MaxFollowers)
	}
	f := &Follower{C: make(chan struct{}, 1), store: s, direct: wake, express: express}
	all := append(slices.Clone(old), f)
	s.followers.Store(&all)
	return f, nil
}

// Arm requests one wake-up when the next messages are published.
func (f *Follower) Arm() { f.armed.Store(true) }

// Disarm cancels Arm. A wake-up that is already in progress may still arrive.
func (f *Follower) Disarm() { f.armed.Store(false) }

// Close unregisters the follower.
func (f *Follower) Close() {
	f.store.following.Lock()
	defer f.store.following.Unlock()
	old := *f.store.followers.Load()
	all := slices.DeleteFunc(slices.Clone(old), func(g *Follower) bool { return g == f })
	f.store.followers.Store(&all)
}

// PassOn makes Publish call the given function, instead of Wake, when a follower needs a wake-up.
// The function must make another goroutine call Wake at once. This saves the writer's thread the
// cost of waking the followers. Call PassOn before the first Append.
func (s *Store) PassOn(raise func()) { s.raise = raise }

// wake calls the function express of each follower that has called Arm. If any follower still needs
// a wake-up, wake calls Store.Wake or the function that was given to PassOn. A follower that has
// not called Arm costs only one atomic load.
func (s *Store) wake() {
	waiting := false
	for _, f := range *s.followers.Load() {
		if f.armed.Load() && (f.express == nil || !f.express()) {
			waiting = true
		}
	}
	switch {
	case !waiting:
	case s.raise == nil:
		s.Wake()
	default:
		s.raise()
	}
}

// Wake wakes and disarms all armed followers. Any goroutine may call it. A follower arms itself
// before it reads the store, so it has either seen the new messages or is armed here.
func (s *Store) Wake() {
	for _, f := range *s.followers.Load() {
		if f.armed.Load() && f.armed.Swap(false) {
			if f.direct != nil {
				f.direct()
				continue
			}
			select {
			case f.C <- struct{}{}:
			default:
			}
		}
	}
}
