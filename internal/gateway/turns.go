package gateway

import "sync"

// turns bounds how many with the same key act at once. It keeps only the keys in use. The zero
// value is ready.
type turns[K comparable] struct {
	mu sync.Mutex
	of map[K]*turn
}

type turn struct {
	acting chan struct{}
	users  int // who acts, and who waits
}

// take waits until fewer than atOnce act under the key, and returns what ends the turn.
func (t *turns[K]) take(key K, atOnce int) (end func()) {
	t.mu.Lock()
	if t.of == nil {
		t.of = map[K]*turn{}
	}
	one := t.of[key]
	if one == nil {
		one = &turn{acting: make(chan struct{}, atOnce)}
		t.of[key] = one
	}
	one.users++
	t.mu.Unlock()
	one.acting <- struct{}{}
	return func() {
		<-one.acting
		t.mu.Lock()
		defer t.mu.Unlock()
		one.users--
		if one.users == 0 {
			delete(t.of, key)
		}
	}
}
