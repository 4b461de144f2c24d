package redis

import (
	"slices"
	"sync"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicate/cluster"
)

// peers is what this replica knows about the others.
//
// A server understands the replication stream and the snapshots of older versions, but not those of
// newer ones. So while the versions differ, the oldest server that works is to lead.
type peers struct {
	cfg *cluster.Config

	mu       sync.Mutex
	latest   cluster.Survey
	versions map[int]version // the last that each one reported
	begun    bool            // a replica has served clients: all versions are known that matter
}

const (
	// The others are asked every surveyEvery, and more often until the cluster has begun.
	surveyEvery      = time.Second
	firstSurveyEvery = 100 * time.Millisecond
	// A new leader tries every yieldEvery to hand over to an older server, for yieldPatience.
	yieldEvery    = 20 * time.Millisecond
	yieldPatience = 5 * time.Second
)

func newPeers(cfg *cluster.Config) *peers { return &peers{cfg: cfg, versions: map[int]version{}} }

// survey asks the others. It returns those that could lead with a server before own, oldest first.
func (p *peers) survey(own version) (older []int) {
	s := p.cfg.Ask(false)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latest, p.begun = s, p.begun || s.Leader != 0
	for _, r := range s.Replicas {
		if r.Error != "" {
			continue
		}
		v, err := parseVersion(r.Application.Server, r.Application.ServerFormat)
		if err != nil {
			continue
		}
		p.versions[r.ID] = v
		if v.before(own) && r.Fit() {
			older = append(older, r.ID)
		}
	}
	slices.SortStableFunc(older, func(a, b int) int { return p.versions[a].compare(p.versions[b]) })
	return older
}

// mayBeOlder tells without asking whether another replica may have a server before own.
func (p *peers) mayBeOlder(own version) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.cfg.Current(), func(m cluster.Member) bool {
		v, known := p.versions[m.ID]
		return known && v.before(own) || !known && !p.begun
	})
}

func (p *peers) pause() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.begun {
		return surveyEvery
	}
	return firstSurveyEvery
}

// watchPeers keeps the survey current, and hands over to an older server that has returned.
func (a *Application) watchPeers(r *replica.Replica) {
	for !r.Stopping() {
		a.offerLead(r)
		time.Sleep(a.peers.pause())
	}
}

// offerLead hands over if this replica leads and an older server could; false: there is none.
func (a *Application) offerLead(r *replica.Replica) bool {
	older := a.peers.survey(*a.server.version.Load())
	return len(older) > 0 && r.Do(func() { r.HandOver(older...) })
}

// yieldToOlder keeps a new leader from serving clients while an older server can take over. It
// returns at once if the versions are equal.
func (a *Application) yieldToOlder(l *lead) {
	r, own := a.server.Replica.Load(), *a.server.version.Load()
	for until := time.Now().Add(yieldPatience); l.Err() == nil && time.Now().Before(until); time.Sleep(yieldEvery) {
		if !a.peers.mayBeOlder(own) || !a.offerLead(r) {
			return
		}
	}
}

// isDown tells whether a member did not answer the last survey.
func (p *peers) isDown(id int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.latest.Replicas, func(r cluster.Report) bool { return r.ID == id && r.Error != "" })
}
