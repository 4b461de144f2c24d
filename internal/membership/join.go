package membership

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/disk"
	"exchange/internal/httppool"
	"exchange/internal/names"

	"github.com/pelletier/go-toml/v2"
)

// A host that joins has two files:
//
//   - Its own has the keys id, dir and join, and whatever else differs on this host. An operator
//     writes it, or serve --join does.
//   - The other one, in dir, has the cluster's settings and members. Join gets them from the voters
//     at each start (settings.go). If none answers, those of the last start are used.
//
// The replica's configuration is the first file read over the second.

// SettingsPath is the route at which a member gives the cluster's settings, as TOML.
const SettingsPath = "/v1/settings"

// SettingsFile is where a host that has joined keeps them.
func SettingsFile(dir string, id int) string {
	return filepath.Join(dir, fmt.Sprintf("replica-%d.cluster.toml", id))
}

// WriteOwnFile puts the flags of serve --join into a host's own file, and returns its path. Other
// keys in that file stay. A key of more may name its table, like replication.tls_key.
func WriteOwnFile(dir string, id int, join string, more map[string]string) (path string, err error) {
	if id < 1 || id > MaxID {
		return "", fmt.Errorf("--join needs --id, this member's id from 1 to %d", MaxID)
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	path, keys := filepath.Join(dir, fmt.Sprintf("replica-%d.toml", id)), map[string]any{}
	if text, err := os.ReadFile(path); err == nil && (toml.Unmarshal(text, &keys) != nil || keys["join"] == nil) {
		return "", fmt.Errorf("%s is not the file of a host that joins; start it with -c, or choose another --dir", path)
	}
	keys["id"], keys["dir"], keys["join"] = id, dir, join
	for key, value := range more {
		table := keys
		if name, rest, nested := strings.Cut(key, "."); nested && value != "" {
			table, _ = keys[name].(map[string]any)
			if table == nil {
				table = map[string]any{}
			}
			keys[name], key = table, rest
		}
		if value != "" {
			table[key] = value
		}
	}
	return path, writeTOML(path, "This host's own settings. The others are the cluster's.", keys)
}

// writeTOML replaces a file as a whole, also if the power fails.
func writeTOML(path, comment string, keys map[string]any) error {
	text, err := toml.Marshal(keys)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err == nil {
		err = disk.Replace(path, fmt.Appendf(nil, "# %s\n%s", comment, text))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w; choose another dir", path, err)
	}
	return nil
}

// Joining is a host that starts with the key join.
type Joining struct {
	// Own has the host's ID, Dir, Join, credentials and Waits.
	Own replica.Config
	// Host returns the replica's configuration with a member's settings.
	Host func(settings []byte) (replica.Config, error)
}

const (
	// askTimeout bounds a request for the settings, and refreshTimeout all requests of a host that
	// has settings already.
	askTimeout     = time.Second
	refreshTimeout = 3 * time.Second
	askPause       = 200 * time.Millisecond
	waitsEvery     = 10 * time.Second
	maxSettings    = 1 << 20
)

// Join waits until the host is a member, and writes its SettingsFile.
func (p *Program) Join(ctx context.Context, j Joining) error {
	file := SettingsFile(j.Own.Dir, j.Own.ID)
	saved, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	names.Recall(names.File(j.Own.Dir, j.Own.ID))
	settings, from, err := p.fetchSettings(ctx, &j.Own, saved)
	if err != nil {
		return err
	}
	var before, keys map[string]any
	if err := toml.Unmarshal(settings, &keys); err != nil {
		return fmt.Errorf("the settings of the member at %s: %w", from, err)
	}
	if toml.Unmarshal(saved, &before) == nil && len(before) > 0 && before["cluster"] != keys["cluster"] {
		return fmt.Errorf("%s is a member of the cluster %q, and this host has joined %q; correct the address, or choose another dir",
			from, keys["cluster"], before["cluster"])
	}
	on, err := j.Host(settings)
	if err != nil {
		return err
	}
	on.Join, on.Members, on.Waits = from, nil, j.Own.Waits
	list, err := p.awaitMembers(ctx, on, saved)
	if err != nil {
		return err
	}
	members := Of(list.Members)
	if newer := InForce(&on); slices.ContainsFunc(newer, func(m Member) bool { return m.ID == on.ID }) {
		members = newer // the member may have moved, or got other ports, since it stored its list
	}
	if keys, err = p.agreedSettings(ctx, &j.Own, members, keys, before); err != nil {
		return err
	}
	var tables []map[string]any
	for _, m := range members {
		table := map[string]any{"id": m.ID, "voter": m.Voter}
		for key, address := range m.Addresses {
			table[key] = address
		}
		tables = append(tables, table)
	}
	keys["members"], keys["join"] = tables, from // the replica asks the member that has answered
	return writeTOML(file, "The cluster's settings, written again at each start. Put changes into the host's own file.", keys)
}

// awaitMembers waits for a list of members that contains this host. A host that has lost its
// journal has no stored list, and the member at its key join may be gone. So it also asks the other
// members in its saved settings.
func (p *Program) awaitMembers(ctx context.Context, on replica.Config, saved []byte) (replica.Membership, error) {
	if saved != nil {
		known, _ := p.ReadFile(saved) // the configuration's check reports a damaged file
		on.Members = p.Replicas(without(known.Members, on.ID))
	}
	return replica.AwaitMembers(ctx, &on)
}

// fetchSettings asks until a member answers. A host that has saved settings asks each member that
// it knows once, and then goes on with those.
func (p *Program) fetchSettings(ctx context.Context, own *replica.Config, saved []byte) (settings []byte, from string, err error) {
	addresses := []string{own.Join}
	if own.StateTLS != nil && !strings.Contains(own.Join, "://") {
		addresses = []string{"https://" + own.Join, own.Join}
	}
	if saved != nil {
		known, _ := p.ReadFile(saved) // the configuration's check reports a damaged file
		for _, m := range without(known.Members, own.ID) {
			addresses = append(addresses, p.State(m))
		}
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, refreshTimeout)
		defer cancel()
	}
	for said := (time.Time{}); ; {
		var failures []string
		for _, address := range addresses {
			if settings, err = getSettings(ctx, own, address); err == nil {
				return settings, address, nil
			}
			failures = append(failures, err.Error())
		}
		if saved != nil {
			var last struct{ Join string }
			err = toml.Unmarshal(saved, &last)
			return saved, last.Join, err
		}
		if time.Since(said) >= waitsEvery {
			said = time.Now()
			own.Waits(fmt.Sprintf("waiting for the cluster's settings: %s. Check the address and the credentials, "+
				"and that admin member add %d has named this host", strings.Join(failures, "; "), own.ID))
		}
		select {
		case <-ctx.Done():
			return nil, "", ctx.Err()
		case <-time.After(askPause):
		}
	}
}

func getSettings(ctx context.Context, own *replica.Config, address string) ([]byte, error) {
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, address+SettingsPath, nil)
	if err != nil {
		return nil, err
	}
	own.Authorize(q.Header)
	client := http.Client{Timeout: askTimeout, Transport: httppool.Transport{TLS: own.StateTLS}}
	answer, err := client.Do(q)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxSettings))
	switch {
	case answer.StatusCode == http.StatusNotFound:
		return nil, fmt.Errorf("%s is no member's port for other members", address)
	case answer.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s answers %s: %.500q", address, answer.Status, strings.TrimSpace(string(text)))
	}
	return text, err
}

// InForce returns the newest list that a replica's directory or the members have; nil: the members
// were never changed.
func InForce(on *replica.Config) []Member {
	list, _, _ := FindCluster(on)
	return list
}

// FindCluster is InForce with the id and the error of replica.FindCluster.
func FindCluster(on *replica.Config) (list []Member, id string, err error) {
	newest, id, err := FindNewest(on)
	return Changed(newest), id, err
}

// FindNewest is replica.FindCluster with a timeout.
func FindNewest(on *replica.Config) (list replica.Membership, id string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	return replica.FindCluster(ctx, on)
}

// Stored is InForce for the directory alone.
func Stored(on *replica.Config) []Member {
	list, _ := replica.StoredMembers(on) // a replica that starts reports a damaged list
	return Changed(list)
}

// Changed returns the members of a list; nil: they were never changed.
func Changed(list replica.Membership) []Member {
	if list.Version == 0 {
		return nil
	}
	return Of(list.Members)
}

// Listening returns a file's entry for its own replica, with the ports for clients that are in
// force.
func (p *Program) Listening(on *replica.Config, own Member) Member {
	if m, is := Find(Stored(on), own.ID); !is || len(changedKeys(m, own)) == 0 {
		return own
	}
	if m, is := Find(InForce(on), own.ID); is && p.SamePlace(m, own) {
		own.Addresses = m.Addresses
	}
	return own
}
