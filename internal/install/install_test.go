package install

import (
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/config"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newVenue(t *testing.T) (string, []Host) {
	dir := filepath.Join(t.TempDir(), "venue [1]")
	hosts, err := Create(dir, []string{"192.0.2.1", "b.example", "2001:db8::3"}, nil)
	must(t, err)
	return dir, hosts
}

// privateFiles returns all files below a directory, and checks that only their owner has access.
func privateFiles(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		must(t, err)
		if info.Mode()&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		if info.IsDir() {
			return nil
		}
		text, err := os.ReadFile(path)
		files[path] = string(text)
		return err
	}))
	return files
}

func configOf(h Host) string { return filepath.Join(h.Folder, h.stem()+".toml") }

// load reads a host's configuration as if its folder were ConfigDir. It must cause no warning.
func load(t *testing.T, h Host) *config.Config {
	text := privateFiles(t, h.Folder)[configOf(h)]
	text = strings.NewReplacer(ConfigDir, h.Folder, "/var/lib/exchange", t.TempDir()).Replace(text)
	file := filepath.Join(t.TempDir(), "replica.toml")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	c, err := config.Load(file)
	must(t, err)
	for _, warning := range c.Warnings(file) {
		t.Errorf("%s: %s", h.Name, warning)
	}
	return c
}

func TestEachFolderHasTheRecommendedSettings(t *testing.T) {
	dir, hosts := newVenue(t)
	key := privateFiles(t, dir)[filepath.Join(dir, "authority.key")]
	for i, h := range hosts {
		c := load(t, h)
		if c.ID != i+1 || c.Durability != "disk" || !c.AsksOverTLS() || c.HasReferenceData() {
			t.Errorf("%s has %+v", h.Name, c)
		}
		for path, text := range privateFiles(t, h.Folder) {
			if strings.Contains(text, key) || strings.Contains(text, "allow_plain") {
				t.Errorf("%s has the authority's key, or allows ports without TLS", path)
			}
		}
		replica, err := c.Replication.LoadTLS()
		must(t, err)
		server, err := c.Gateway.LoadTLS()
		must(t, err)
		must(t, replica.Authority.Verify(replica.Chain(), h.Name, x509.ExtKeyUsageServerAuth))
		must(t, replica.Authority.Verify(server.Chain(), h.Name, x509.ExtKeyUsageServerAuth))
		if id, _ := c.ReplicaOf(server.Chain()[0]); id != 0 {
			t.Errorf("%s: the certificate for clients is a replica's", h.Name)
		}
	}
}

func TestEachMemberOffersSnapshotsOverTLS(t *testing.T) {
	_, hosts := newVenue(t)
	var got []string
	for _, m := range load(t, hosts[0]).Members {
		got = append(got, m.GlimpseTLS)
	}
	if want := "192.0.2.1:9241 b.example:9242 [2001:db8::3]:9243"; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestRenewReplacesOnlyCertificatesAndKeys(t *testing.T) {
	dir, hosts := newVenue(t)
	before := privateFiles(t, dir)
	_, err := Renew(dir, []string{hosts[1].Name}, nil)
	must(t, err)
	for path, text := range privateFiles(t, dir) {
		want := filepath.Dir(path) == hosts[1].Folder && path != configOf(hosts[1]) && filepath.Base(path) != "authority.pem"
		if changed := text != before[path]; changed != want {
			t.Errorf("%s: changed is %v", path, changed)
		}
	}
	load(t, hosts[1])
}

func TestLaterFilesFollowAnEditedNameAndPort(t *testing.T) {
	dir, hosts := newVenue(t)
	file := configOf(hosts[0])
	edited := strings.NewReplacer(`"exchange"`, `"west"`, ":9191", ":443").Replace(privateFiles(t, dir)[file])
	must(t, os.WriteFile(file, []byte(edited), 0o600))
	_, err := Renew(dir, nil, nil)
	must(t, err)
	load(t, hosts[0])
	added, err := Add(dir, "192.0.2.4", 4)
	must(t, err)
	text := privateFiles(t, dir)[configOf(added.Host)]
	if !strings.Contains(text, `cluster = "west"`) || !strings.Contains(text, `join = "https://192.0.2.1:443"`) {
		t.Errorf("the further host has:\n%s", text)
	}
}

func TestARefusalChangesNothing(t *testing.T) {
	dir, _ := newVenue(t)
	keyless, _ := newVenue(t)
	must(t, os.Remove(filepath.Join(keyless, "authority.key")))
	fresh := filepath.Join(dir, "fresh")
	before := privateFiles(t, dir)
	errorOf := func(_ []Host, err error) error { return err }
	add := func(dir, name string, id int) error {
		_, err := Add(dir, name, id)
		return err
	}
	for want, err := range map[string]error{
		"a cluster already":       errorOf(Create(dir, []string{"d"}, nil)),
		"odd number":              errorOf(Create(fresh, []string{"a", "b"}, nil)),
		"twice":                   errorOf(Create(fresh, []string{"a", "b", "a"}, nil)),
		`"../c" is no host`:       errorOf(Create(fresh, []string{"a", "b", "../c"}, nil)),
		`"" is no host`:           errorOf(Create(fresh, []string{"a", "b", ""}, nil)),
		`"a:9101" is no host`:     add(dir, "a:9101", 4),
		`"0.0.0.0" is no host`:    add(dir, "0.0.0.0", 4),
		`"10.0.0.300" is no host`: add(dir, "10.0.0.300", 4),
		"has the id 2 already":    add(dir, "d", 2),
		"exists already":          add(dir, "b.example", 4),
		"ids are 1 to 16":         add(dir, "d", 17),
		"no host's folder":        add(fresh, "d", 4),
		`folder of the host "d"`:  errorOf(Renew(dir, []string{"b.example", "d"}, nil)),
		`"a:443" is no host`:      errorOf(Renew(dir, nil, []string{"a:443"})),
		`"https://a" is no host`:  errorOf(Create(fresh, []string{"a"}, []string{"https://a"})),
		"read the authority":      errorOf(Renew(keyless, nil, nil)),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if !maps.Equal(before, privateFiles(t, dir)) {
		t.Error("files have changed")
	}
}

func TestRenewRefusesACopyOfAFolder(t *testing.T) {
	dir, hosts := newVenue(t)
	must(t, os.CopyFS(hosts[1].Folder+".old", os.DirFS(hosts[1].Folder)))
	if _, err := Renew(dir, nil, nil); err == nil || !strings.Contains(err.Error(), "the same id") {
		t.Errorf("got %v", err)
	}
}

// namesForClients returns the names and addresses in a host's certificate for clients.
func namesForClients(t *testing.T, h Host) string {
	pair, err := tls.LoadX509KeyPair(h.Folder+"/server.pem", h.Folder+"/server.key")
	must(t, err)
	names := pair.Leaf.DNSNames
	for _, ip := range pair.Leaf.IPAddresses {
		names = append(names, ip.String())
	}
	return strings.Join(names, " ")
}

func TestAllHostsShareTheirNamesForClients(t *testing.T) {
	dir := t.TempDir()
	expect := func(h Host, want string) {
		t.Helper()
		if got := namesForClients(t, h); got != want {
			t.Errorf("%s has the names %q, want %q", h.Name, got, want)
		}
	}
	hosts, err := Create(dir, []string{"a", "b", "c"}, []string{"fix.example"})
	must(t, err)
	expect(hosts[1], "b exchange fix.example")
	added, err := Add(dir, "d", 4)
	must(t, err)
	expect(added.Host, "d exchange fix.example")
	if len(added.Outdated) > 0 || added.Reused || added.MaybeReused {
		t.Errorf("a new id needs no warning: %+v", added)
	}

	_, err = Renew(dir, []string{"a", "d"}, []string{"192.0.2.9"})
	must(t, err)
	expect(hosts[0], "a exchange fix.example 192.0.2.9")
	added, err = Add(dir, "e", 5)
	must(t, err)
	expect(added.Host, "e exchange fix.example 192.0.2.9")
	if !slices.Equal(added.Outdated, []string{"b", "c"}) {
		t.Errorf("%v are outdated", added.Outdated)
	}

	must(t, os.WriteFile(filepath.Join(dir, issuedFile), []byte("\ufeffpublic_names = []\r\n"), 0o600))
	_, err = Renew(dir, nil, nil)
	must(t, err)
	expect(hosts[1], "b exchange")
}

func TestAddKnowsWhichIDsWereUsed(t *testing.T) {
	dir, hosts := newVenue(t)
	must(t, os.Remove(filepath.Join(dir, issuedFile))) // as release 1.3.0 has left the directory
	must(t, os.RemoveAll(hosts[2].Folder))
	for _, step := range []struct {
		id     int
		reused bool
	}{{3, true}, {5, false}, {4, false}, {5, true}} {
		added, err := Add(dir, "d", step.id)
		must(t, err)
		if added.Reused != step.reused || added.MaybeReused == step.reused {
			t.Errorf("id %d: got %+v", step.id, added)
		}
		must(t, os.RemoveAll(added.Folder))
	}
}

func TestRenewedFilesKeepTheirOwnerAndMode(t *testing.T) {
	dir, hosts := newVenue(t)
	uid, gid := os.Geteuid(), os.Getegid()
	if uid == 0 {
		uid, gid = 999, 998
	}
	files := privateFiles(t, hosts[0].Folder)
	for path := range files {
		must(t, os.Chown(path, uid, gid))
		must(t, os.Chmod(path, 0o640))
	}
	_, err := Renew(dir, nil, nil)
	must(t, err)
	for path := range files {
		var file syscall.Stat_t
		must(t, syscall.Stat(path, &file))
		if int(file.Uid) != uid || int(file.Gid) != gid || file.Mode&0o777 != 0o640 {
			t.Errorf("%s belongs to %d:%d, with the mode %o", path, file.Uid, file.Gid, file.Mode)
		}
	}
}
