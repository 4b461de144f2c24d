package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// files are those of a package: the mode and content of each path.
type files map[string]file

type file struct {
	mode int64
	data []byte
}

// add takes over a file of the tree.
func (f files) add(to string, mode int64, from string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	f[to] = file{mode, data}
	return nil
}

// addAll takes over a directory's files whose names match one of the patterns, with directories.
func (f files) addAll(to, from string, patterns ...string) error {
	return filepath.WalkDir(from, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if !slices.ContainsFunc(patterns, func(p string) bool {
			is, _ := path.Match(p, d.Name())
			return is
		}) {
			return nil
		}
		below, err := filepath.Rel(from, name)
		if err != nil {
			return err
		}
		return f.add(path.Join(to, filepath.ToSlash(below)), 0o644, name)
	})
}

// addPrograms takes over the programs of a platform.
func (f files) addPrograms(to string, p *programs) error {
	for _, name := range programNames {
		if err := f.add(path.Join(to, name), 0o755, filepath.Join(p.dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// addDocumentation takes over what an operator reads, and the notices that licences ask for.
func (f files) addDocumentation(to string, p *programs) error {
	notices, err := licences(p.info)
	f[path.Join(to, "LICENSES-OF-DEPENDENCIES")] = file{0o644, notices}
	return cmp.Or(f.addPages(to), err)
}

// archive is a tar.gz that can be used where it is unpacked.
func (t *tree) archive(p *programs, manual string) ([]byte, error) {
	f := files{}
	top := "exchange-" + t.version + "-" + p.system + "-" + p.arch
	err := cmp.Or(f.addPrograms(top, p), f.addDocumentation(top, p), f.addAll(top, manual, "*"))
	if err == nil && p.system == "linux" {
		err = f.add(top+"/systemd/tmpfiles.d/exchange.conf", 0o644, "packaging/exchange.tmpfiles")
		for _, name := range units {
			err = cmp.Or(err, f.add(top+"/systemd/"+name, 0o644, "packaging/"+name))
		}
	}
	if err != nil {
		return nil, err
	}
	return f.tarball("", t.time)
}

// tarball packs the files in the order of their names, with their directories, below prefix. All
// belong to root.
func (f files) tarball(prefix string, at time.Time) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	header := func(name string, kind byte, mode int64, size int) error {
		return w.WriteHeader(&tar.Header{
			Name: prefix + name, Typeflag: kind, Mode: mode, Size: int64(size), ModTime: at,
			Uname: "root", Gname: "root", Format: tar.FormatGNU,
		})
	}
	for _, name := range f.names() {
		var err error
		if strings.HasSuffix(name, "/") {
			err = header(name, tar.TypeDir, 0o755, 0)
		} else if err = header(name, tar.TypeReg, f[name].mode, len(f[name].data)); err == nil {
			_, err = w.Write(f[name].data)
		}
		if err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return zipped(out.Bytes()), err
}

// names lists the files, and their directories with a slash at the end, each before what it has.
func (f files) names() (all []string) {
	for name := range f {
		all = append(all, name)
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			all = append(all, dir+"/")
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// zipped compresses an archive, or one file as man pages are installed.
func zipped(data []byte) []byte {
	var out bytes.Buffer
	z, _ := gzip.NewWriterLevel(&out, gzip.BestCompression) // the level is valid
	_, _ = z.Write(data)                                    // a Buffer takes everything
	_ = z.Close()
	return out.Bytes()
}
