// Package install writes what `exchange config init` gives to the hosts of a cluster: a folder for
// each host, with its configuration and its certificates.
//
//	hosts, err := install.Create("venue", []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"})
//
// The directory has the authority's certificate and key, and the folders, which have the names of
// their hosts. There is no other state: Add and Renew learn the members from the folders. Only
// Renew replaces files, and it never changes a configuration or the authority.
package install

import (
	"errors"
	"fmt"
	"slices"

	"exchange/internal/config"
	"exchange/internal/membership"
)

// Create writes the folders of a new cluster, whose members get their ids in the order of the
// names. It makes an authority, unless the directory has one.
func Create(dir string, names []string) ([]Host, error) {
	if len(names)%2 == 0 || len(names) > membership.MaxID {
		return nil, fmt.Errorf("--hosts names %d hosts; a new cluster needs an odd number below %d, "+
			"and a further host needs --id", len(names), membership.MaxID)
	}
	existing, err := readHosts(dir)
	if err != nil {
		return nil, err
	}
	if len(existing) > 0 {
		return nil, fmt.Errorf("%s has the files of a cluster already; name one further host with its --id, "+
			"replace the certificates with --renew, or choose another --out", dir)
	}
	var hosts []Host
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, fmt.Errorf("--hosts names %s twice; each replica needs its own host", name)
		}
		h, err := newHost(dir, name, i+1, config.Default().Cluster)
		if err != nil {
			return nil, err
		}
		hosts = append(hosts, h)
	}
	if err := ensureAuthority(dir); err != nil {
		return nil, err
	}
	a, err := loadAuthority(dir)
	if err != nil {
		return nil, err
	}
	for _, h := range hosts {
		if err := h.writeFolder(a, h.foundingFile(hosts)); err != nil {
			return nil, err
		}
	}
	return hosts, nil
}

// Add writes the folder of a host that joins the running cluster. It also returns the member that
// this host asks first, which is the one with the lowest id.
func Add(dir, name string, id int) (added, asked Host, err error) {
	if id < 1 || id > membership.MaxID {
		return added, asked, fmt.Errorf("--id %d: ids are 1 to %d", id, membership.MaxID)
	}
	a, hosts, err := readCluster(dir)
	if err != nil {
		return added, asked, err
	}
	for _, h := range hosts {
		if h.ID == id {
			return added, asked, fmt.Errorf("%s has the id %d already; remove that folder to replace its host, "+
				"or choose another --id", h.Folder, id)
		}
	}
	asked = hosts[0]
	added, err = newHost(dir, name, id, asked.cluster)
	if err != nil {
		return added, asked, err
	}
	return added, asked, added.writeFolder(a, added.joiningFile(asked))
}

// Renew replaces the certificates and keys of the named hosts, or without names those of all hosts.
func Renew(dir string, names []string) ([]Host, error) {
	a, hosts, err := readCluster(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if !slices.ContainsFunc(hosts, func(h Host) bool { return h.Name == name }) {
			return nil, fmt.Errorf("%s has no folder of the host %q; leave --hosts out to renew all", dir, name)
		}
	}
	if len(names) > 0 {
		hosts = slices.DeleteFunc(hosts, func(h Host) bool { return !slices.Contains(names, h.Name) })
	}
	for i := 1; i < len(hosts); i++ {
		if hosts[i-1].ID == hosts[i].ID { // One folder may be a copy that saves the old keys.
			return nil, fmt.Errorf("%s and %s have the same id; move the folder that is no host's out of %s",
				hosts[i-1].Folder, hosts[i].Folder, dir)
		}
	}
	for _, h := range hosts {
		if err := h.writeCertificates(a); err != nil {
			return nil, fmt.Errorf("%w; run the command again before you copy any file", err)
		}
	}
	return hosts, nil
}

// readCluster reads a directory that Create has written. It returns at least one host.
func readCluster(dir string) (*authority, []Host, error) {
	hosts, err := readHosts(dir)
	if err != nil {
		return nil, nil, err
	}
	if len(hosts) == 0 {
		return nil, nil, errors.New(dir + " has no host's folder; with --id or --renew, give --out the directory " +
			"from which the cluster was installed")
	}
	a, err := loadAuthority(dir)
	return a, hosts, err
}
