package orderentry

import "sync"

// turns lets those with the same key act one after the other. It keeps only the keys in use. The
// zero value is ready.
type turns[K comparable] struct {
	mu sync.Mutex
	of map[K]*turn
}

type turn struct {
	sync.Mutex
	users int // who has it, and who waits
}

// take waits for the key's turn, and returns what ends it.
func (t *turns[K]) take(key K) (end func()) {
	t.mu.Lock()
	if t.of == nil {
		t.of = map[K]*turn{}
	}
	one := t.of[key]
	if one == nil {
		one = &turn{}
		t.of[key] = one
	}
	one.users++
	t.mu.Unlock()
	one.Lock()
	return func() {
		one.Unlock()
		t.mu.Lock()
		defer t.mu.Unlock()
		if one.users--; one.users == 0 {
			delete(t.of, key)
		}
	}
}
