package demo

import (
	"context"
	"net/url"
	"time"

	"exchange/internal/admin"
	"exchange/internal/apikey"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/demo/market"
	"exchange/internal/reference"
)

// state is who and what the market has at one moment.
type state struct {
	*reference.Data
	instruments []config.Instrument
	persons     map[string]admin.Person
	// keys has the owner of each API key, by its id.
	keys map[string]string
}

// perform asks for an operation that is safe to repeat. After a failure it waits for a leader and
// asks once more, because the leader may have changed.
func (r *round) perform(route string, request url.Values) (answer admin.Answer, err error) {
	err = r.twice(func() error {
		answer, err = r.cluster.Perform(route, request)
		return err
	})
	return answer, err
}

func (r *round) twice(step func() error) error {
	if r.ctx.Err() != nil {
		return r.ctx.Err()
	}
	first := step()
	if first == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.ctx, leaderTimeout)
	defer cancel()
	_, err := r.cluster.Client().WaitFor(ctx, r.cluster.HTTP(), func(s cluster.Survey) bool { return s.Leader != 0 })
	if err != nil {
		return first
	}
	return step()
}

// leaderTimeout bounds the wait for the next leader.
const leaderTimeout = 5 * time.Second

// readState asks the leader for the state.
func (r *round) readState() (*state, error) {
	export, err := r.perform("/v1/export", url.Values{})
	if err != nil {
		return nil, err
	}
	persons, err := r.perform("/v1/persons", url.Values{})
	if err != nil {
		return nil, err
	}
	keys, err := r.perform("/v1/key/list", url.Values{})
	if err != nil {
		return nil, err
	}
	s := &state{persons: persons.(*admin.Persons).ByName, keys: map[string]string{}}
	for _, key := range keys.(*admin.Keys).Keys {
		s.keys[key.Key] = key.Participant
	}
	s.Data, s.instruments, err = parseExport(export.(*admin.Export).File)
	return s, err
}

func parseExport(text string) (*reference.Data, []config.Instrument, error) {
	const name = "the market's reference data"
	c, _, err := config.ReadReference(name, []byte(text))
	if err != nil {
		return nil, nil, err
	}
	data, err := reference.Parse(name, []byte(text))
	return data, c.Instruments, err
}

// admits reports whether the market has a participant of the name.
func (s *state) admits(name string) bool {
	person, known := s.persons[name]
	return known && !person.Removed
}

// hasFirm reports whether a firm of the record is in the market, and not another holder of its
// name.
func (s *state) hasFirm(name string, member *market.Member) bool {
	return s.admits(name) && s.persons[name].Since == member.Person
}

func (s *state) hasKey(key apikey.Credentials) bool { return s.keys[key.Key] == key.Participant }

// hasLogin reports whether a login of the file works as the file has it.
func (s *state) hasLogin(wanted *reference.Entry) bool {
	if wanted == nil {
		return false
	}
	have := s.Entry(wanted.Key)
	return have != nil && ownerOf(have) == ownerOf(wanted) &&
		have.Settings[reference.PasswordKey] == wanted.Settings[reference.PasswordKey]
}

func (s *state) hasInstrument(symbol string) bool {
	return s.Entry(reference.Key{Kind: reference.Instrument, Name: symbol}) != nil
}

// ownerOf returns the participant that an entry is or belongs to; empty: it is of another kind.
func ownerOf(e *reference.Entry) string {
	if e.Kind == reference.Participant {
		return e.Name
	}
	return e.Settings["participant"]
}

func participantKey(name string) reference.Key {
	return reference.Key{Kind: reference.Participant, Name: name}
}
