package memcached

import (
	"fmt"
	"strconv"
)

// maxKeysAtOnce bounds the keys of one get to the server, in bytes. The server cannot evict the
// items of an answer until it has sent them.
const maxKeysAtOnce = 4 << 10

// retrieve executes get, gets, gat and gats, and returns the last line of the answer. The items go
// to the client as they come.
func (s *session) retrieve(r *request) (last string, err error) {
	last = "END"
	for key := range wordsOf(r.keys) {
		if len(key) > maxKey {
			last = badFormat
		}
	}
	switch {
	case r.change.expires:
		err = s.getAndTouch(r, last == "END")
	case last == "END":
		err = s.get(r)
	}
	return last, err
}

func (s *session) get(r *request) error {
	if err := s.beginRead(); err != nil {
		return err
	}
	var keys []byte
	for key := range wordsOf(r.keys) {
		if len(keys) >= maxKeysAtOnce {
			if err := s.getSome(keys, r.withIDs); err != nil {
				return err
			}
			keys = keys[:0]
		}
		keys = append(append(keys, ' '), key...)
	}
	return s.getSome(keys, r.withIDs)
}

func (s *session) getSome(keys []byte, withIDs bool) error {
	err := s.backend.gets(keys, func(p *present) error {
		s.unproven = true
		s.sayItem(&p.item, s.tag(p.id), withIDs)
		return s.sendIfFull()
	})
	s.unproven = true // of the missing keys
	return err
}

// getAndTouch touches the keys up to one that is too long, as memcached does. With such a key the
// answer has no items.
func (s *session) getAndTouch(r *request, answer bool) error {
	for key := range wordsOf(r.keys) {
		if len(key) > maxKey {
			break
		}
		touch := []step{{request: request{action: actionChange, change: r.change}}}
		touch[0].change.key, touch[0].change.needsID = key, r.withIDs
		if _, err := s.apply(touch); err != nil {
			return err
		}
		if done := &touch[0].done; done.outcome == stored && answer {
			s.sayItem(&done.item, done.id, r.withIDs)
		}
		if err := s.sendIfFull(); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) sayItem(i *item, id uint64, withID bool) {
	s.out = fmt.Appendf(s.out, "VALUE %s %d %d", i.key, i.flags, len(i.value))
	if withID {
		s.out = strconv.AppendUint(append(s.out, ' '), id, 10)
	}
	s.sayValue(i.value)
}

// sayValue ends the line, and adds a data block.
func (s *session) sayValue(value []byte) {
	s.out = append(append(append(s.out, "\r\n"...), value...), "\r\n"...)
}
