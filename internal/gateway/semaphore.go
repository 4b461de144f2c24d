package gateway

import "sync"

// keyedSemaphore limits how many goroutines work under the same key at once. It stores only the
// keys that are in use. The zero value is ready for use.
type keyedSemaphore[K comparable] struct {
	mu sync.Mutex
	of map[K]*semaphore
}

type semaphore struct {
	slots chan struct{}
	// The field users counts the goroutines that hold the semaphore or wait for it.
	users int
}

// take blocks until fewer than atOnce goroutines hold the key's semaphore, and acquires it. It
// returns the function that releases the semaphore.
func (t *keyedSemaphore[K]) take(key K, atOnce int) (end func()) {
	t.mu.Lock()
	if t.of == nil {
		t.of = map[K]*semaphore{}
	}
	one := t.of[key]
	if one == nil {
		one = &semaphore{slots: make(chan struct{}, atOnce)}
		t.of[key] = one
	}
	one.users++
	t.mu.Unlock()
	one.slots <- struct{}{}
	return func() {
		<-one.slots
		t.mu.Lock()
		defer t.mu.Unlock()
		one.users--
		if one.users == 0 {
			delete(t.of, key)
		}
	}
}
