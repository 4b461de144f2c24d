package redis

import (
	"crypto/sha1"
	"encoding/hex"
	"sync"
)

// later are scripts from commands whose answers cannot be told from others (see unusual). Once
// redis-server has said something, it is asked whether it has them.
type later struct {
	mu  sync.Mutex
	all []asked
}

// asked is a script, and how often redis-server may still be asked for it.
type asked struct {
	script definition
	tries  int
}

const (
	maxLater = 64
	maxAsked = 64
)

func (l *later) add(all []definition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, d := range all {
		l.all = append(l.all, asked{d, maxAsked})
	}
	l.all = l.all[max(0, len(l.all)-maxLater):]
}

func (l *later) take() (all []asked) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all, l.all = l.all, nil
	return all
}

// defineLater makes known the scripts that redis-server has by now; false: the session is over.
func (s *session) defineLater() bool {
	all := s.later.take()
	if len(all) == 0 {
		return true
	}
	var has []definition
	var again []asked
	for _, a := range all {
		if a.script.isReread() {
			has = append(has, a.script)
			continue
		}
		sum := sha1.Sum([]byte(a.script.words[len(a.script.words)-1]))
		answer, err := s.a.askShared("SCRIPT", "EXISTS", hex.EncodeToString(sum[:]))
		if err != nil {
			return false
		}
		if list, _ := answer.([]any); len(list) == 1 && list[0] == int64(1) {
			has = append(has, a.script)
		} else {
			a.tries--
			if a.tries > 0 {
				again = append(again, a)
			}
		}
	}
	s.later.mu.Lock()
	s.later.all = append(again, s.later.all...)
	s.later.mu.Unlock()
	return s.a.define(has)
}
