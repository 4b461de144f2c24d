package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"syscall"
	"time"

	"exchange/internal/localcluster"
	"exchange/internal/membership"
)

// File is cluster.json in the directory of a running cluster.
type File struct {
	Application string    `json:"application"`
	PID         int       `json:"pid"` // of the process that runs the cluster
	Members     []Member  `json:"members"`
	Leader      int       `json:"leader"` // 0: none
	Replicas    []Replica `json:"replicas"`
}

// Replica is the processes of one member.
type Replica struct {
	ID        int    `json:"id"`
	PID       int    `json:"pid"`
	ServerPID int    `json:"server_pid"` // of the unmodified server; 0: none
	Alive     bool   `json:"alive"`
	Client    string `json:"client"` // the address for clients
}

// Describe replaces cluster.json as a whole if it is out of date. One goroutine calls it.
func (c *Cluster) Describe(s Survey) error {
	f := File{Application: c.options.Application, PID: os.Getpid(), Members: c.Members, Leader: s.Leader}
	for i, m := range c.Members {
		r := Replica{ID: m.ID, Client: m.Clients}
		if p := c.Process(m.ID); p != nil {
			r.PID, r.Alive = p.PID(), p.Alive()
		}
		if i < len(s.Replicas) && s.Replicas[i].Application != nil {
			r.ServerPID = s.Replicas[i].Application.ServerPID
		}
		f.Replicas = append(f.Replicas, r)
	}
	if reflect.DeepEqual(f, c.described) {
		return nil
	}
	err := localcluster.Describe(c.dir, f)
	if err == nil {
		c.described = f
	}
	return err
}

// Find returns the directory and the description of a running cluster: the one in dir, or the
// newest one of the application.
func Find(application, dir string) (string, *File, error) {
	dirs := []string{dir}
	if dir == "" {
		dirs, _ = filepath.Glob(filepath.Join(os.TempDir(), dirPrefix+application+"-*"))
	}
	found, newest := (*File)(nil), time.Time{}
	for _, d := range dirs {
		text, err := os.ReadFile(filepath.Join(d, fileName))
		if err != nil {
			continue
		}
		f := new(File)
		if json.Unmarshal(text, f) != nil || f.Application != application || syscall.Kill(f.PID, 0) == syscall.ESRCH {
			continue
		}
		if info, err := os.Stat(filepath.Join(d, fileName)); err == nil && info.ModTime().After(newest) {
			dir, found, newest = d, f, info.ModTime()
		}
	}
	if found == nil {
		where := "on this host"
		if dir != "" {
			where = "in " + dir
		}
		return "", nil, fmt.Errorf("no demo of %s is running %s; start one with `replicate %s demo`, or name a replica's configuration with -c", application, where, application)
	}
	return dir, found, nil
}

// FindConfig finds a cluster by a replica's configuration file, or a demo by its directory.
// It has the members that are in force.
func FindConfig(application, dir, file string) (*Config, error) {
	if file == "" {
		dir, _, err := Find(application, dir)
		if err != nil {
			return nil, err
		}
		file = filepath.Join(dir, configName(1))
	}
	cfg, err := ReadConfig(file)
	if err != nil {
		return nil, err
	}
	on, err := cfg.Replica()
	if err != nil {
		return nil, err
	}
	list, id, err := membership.FindCluster(&on)
	cfg.Follow(list)
	cfg.clusterID = id
	return cfg, err
}

// describeEvery is how often a demo looks whether its cluster.json is still right.
const describeEvery = 200 * time.Millisecond

// Follow keeps cluster.json up to date until the context ends, and reports each leader after the
// given one.
func (c *Cluster) Follow(ctx context.Context, leader int) {
	for tick := time.Tick(describeEvery); ; {
		select {
		case <-tick:
			now := c.Ask(false)
			_ = c.Describe(now) // a full disk does not end the demo
			if now.Leader != 0 && now.Leader != leader {
				leader = now.Leader
				c.options.Notice(fmt.Sprintf("replica %d (pid %d) leads now", leader, c.PID(leader)))
			}
		case <-ctx.Done():
			return
		}
	}
}
