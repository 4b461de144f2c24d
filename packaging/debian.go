package main

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

const (
	unitName = "exchange@.service"
	docs     = "usr/share/doc/exchange"
	// maintainer has a reserved domain: the project has no address, and Debian's format needs one.
	maintainer = "exchange maintainers <maintainers@exchange.example>"
)

// units has the files for systemd.
var units = []string{
	unitName, "exchange-retry@.service", "exchange-backup@.service", "exchange-backup@.timer", "exchange-bridge@.service",
}

// debian is a package for dpkg: an ar archive of its format's version, of what dpkg has to know,
// and of the files.
func (t *tree) debian(p *programs, manual string) ([]byte, error) {
	f, err := installed(p, manual)
	if err != nil {
		return nil, err
	}
	f[docs+"/changelog.gz"] = file{0o644, zipped(t.changelog())}
	about := files{}
	for _, script := range []string{"postinst", "prerm", "postrm"} {
		if err := about.add(script, 0o755, "packaging/debian/"+script); err != nil {
			return nil, err
		}
	}
	about["control"] = file{0o644, t.control(p, f)}
	about["md5sums"] = file{0o644, f.md5sums()}
	control, err := about.tarball("./", t.time)
	if err != nil {
		return nil, err
	}
	data, err := f.tarball("./", t.time)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	out.WriteString("!<arch>\n")
	member(&out, "debian-binary", []byte("2.0\n"), t.time)
	member(&out, "control.tar.gz", control, t.time)
	member(&out, "data.tar.gz", data, t.time)
	return out.Bytes(), nil
}

// installed is where everything belongs on a Debian system.
func installed(p *programs, manual string) (files, error) {
	f := files{}
	if err := cmp.Or(f.addPrograms("usr/bin", p), f.addDocumentation(docs, p)); err != nil {
		return nil, err
	}
	from := map[string]string{
		"usr/lib/tmpfiles.d/exchange.conf":       "packaging/exchange.tmpfiles",
		"usr/lib/udev/rules.d/60-exchange.rules": "packaging/exchange.rules",
		"usr/share/lintian/overrides/exchange":   "packaging/debian/lintian-overrides",
		docs + "/copyright":                      "packaging/debian/copyright",
	}
	for _, name := range units {
		from["usr/lib/systemd/system/"+name] = "packaging/" + name
	}
	for _, name := range programNames {
		completion := filepath.Join(manual, "completion")
		from["usr/share/bash-completion/completions/"+name] = filepath.Join(completion, name+".bash")
		from["usr/share/zsh/vendor-completions/_"+name] = filepath.Join(completion, "_"+name)
		from["usr/share/fish/vendor_completions.d/"+name+".fish"] = filepath.Join(completion, name+".fish")
	}
	for to, name := range from {
		if err := f.add(to, 0o644, name); err != nil {
			return nil, err
		}
	}
	pages := files{}
	if err := pages.addAll("usr/share/man/man1", filepath.Join(manual, "man"), "*.1"); err != nil {
		return nil, err
	}
	for name, page := range pages {
		f[name+".gz"] = file{page.mode, zipped(page.data)}
	}
	return f, nil
}

func (t *tree) control(p *programs, f files) []byte {
	kib := 0
	for _, file := range f {
		kib += (len(file.data) + 1023) / 1024
	}
	depends := "passwd"
	if p.verbs {
		depends += ", libc6, libibverbs1, ibverbs-providers" // the last has the drivers of the cards
	}
	return fmt.Appendf(nil, `Package: exchange
Version: %s
Architecture: %s
Maintainer: exchange maintainers <maintainers@exchange.example>
Installed-Size: %d
Depends: %s
Suggests: redis-server, memcached
Section: net
Priority: optional
Description: replicated order-matching exchange
 Matches orders that come in over FIX and OUCH, and publishes market data over
 ITCH, WebSocket and REST. When the leader dies, another replica continues
 within milliseconds.
 .
 The program replicate does the same for Redis, Memcached and a key-value store.
`, t.version, p.arch, kib, depends)
}

// changelog has one entry, for this version: CHANGELOG.md has the release notes.
func (t *tree) changelog() []byte {
	return fmt.Appendf(nil, "exchange (%s) unstable; urgency=medium\n\n  * Built from the commit that the version names.\n\n -- %s  %s\n",
		t.version, maintainer, t.time.Format(time.RFC1123Z))
}

// md5sums is what dpkg --verify compares the files with.
func (f files) md5sums() []byte {
	var sums bytes.Buffer
	for _, name := range f.names() {
		if !strings.HasSuffix(name, "/") {
			fmt.Fprintf(&sums, "%x  %s\n", md5.Sum(f[name].data), name)
		}
	}
	return sums.Bytes()
}

// member adds one to an ar archive.
func member(out *bytes.Buffer, name string, data []byte, at time.Time) {
	fmt.Fprintf(out, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", name, at.Unix(), 0, 0, 0o100644, len(data))
	out.Write(data)
	if len(data)%2 == 1 {
		out.WriteByte('\n')
	}
}
