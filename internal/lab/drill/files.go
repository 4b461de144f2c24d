package drill

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/cli"
	"exchange/internal/cli/outfile"
	"exchange/internal/cli/textfile"
)

// Files are where results are written. An empty name is not wanted.
type Files struct {
	Page, JUnit string
	// Dir gets report.json, report.html and report.txt, and after a failure the replicas' logs.
	Dir   string
	Force bool // replace files that exist
	// Against is an earlier report to compare with. Prepare reads it into Before.
	Against string
	Before  *Results
}

type reportFile struct {
	flag, path string
	write      func(io.Writer) error
}

func (f *Files) list(r *Results) []reportFile {
	page := func(w io.Writer) error { return r.WritePage(w, f.Before) }
	all := []reportFile{{"--html", f.Page, page}, {"--junit", f.JUnit, r.WriteJUnit}}
	if f.Dir != "" {
		all = append(all,
			reportFile{"--out", filepath.Join(f.Dir, savedName), func(w io.Writer) error { return cli.PrintJSON(w, r) }},
			reportFile{"--out", filepath.Join(f.Dir, "report.html"), page},
			reportFile{"--out", filepath.Join(f.Dir, "report.txt"), func(w io.Writer) error {
				r.Print(w)
				return nil
			}})
	}
	return slices.DeleteFunc(all, func(file reportFile) bool { return file.path == "" })
}

// Prepare finds out before the drills whether the files can be written.
func (f *Files) Prepare(scenarios []Scenario, replicas int) (err error) {
	if f.Against != "" {
		f.Before, err = Load(f.Against)
		if err != nil {
			return fmt.Errorf("--against: %w", err)
		}
	}
	if f.Dir != "" {
		if err := os.MkdirAll(f.Dir, 0o755); err != nil {
			return fmt.Errorf("--out %s: %w; choose another directory", f.Dir, outfile.Reason(err))
		}
	}
	if err := outfile.CheckAll(f.Force, "--html", f.Page, "--junit", f.JUnit); err != nil || f.Dir == "" {
		return err
	}
	for _, file := range f.list(nil) {
		if err := outfile.Check(file.flag, file.path, f.Force); err != nil {
			return err
		}
	}
	for _, s := range scenarios {
		for id := 1; id <= replicas; id++ {
			log := filepath.Join(f.Dir, logName(s.Name, id))
			if err := outfile.Check("--out", log, f.Force); err != nil {
				return err
			}
			_ = os.Remove(log) // of an earlier run: there is none after a drill that passes
		}
	}
	return nil
}

// Write writes the results, and returns the files that have them now.
func (f *Files) Write(r *Results) (written []string, err error) {
	for _, file := range f.list(r) {
		if bad := outfile.Write(file.flag, file.path, f.Force, file.write); bad != nil {
			err = errors.Join(err, bad)
		} else {
			written = append(written, file.path)
		}
	}
	return written, err
}

const (
	savedName = "report.json"
	// savedBytes bounds a saved report that is read.
	savedBytes = 256 << 20
)

// Load reads a saved report, or the one in a directory. Its text is made fit for terminals.
func Load(path string) (*Results, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, savedName)
	}
	if info, err := os.Stat(path); err != nil {
		return nil, fmt.Errorf("%s: %w", path, outfile.Reason(err))
	} else if info.Size() > savedBytes {
		return nil, fmt.Errorf("%s: it has %d bytes; a report has at most %d", path, info.Size(), savedBytes)
	}
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	results, err := ReadResults(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	textfile.MakePrintable(results)
	return results, nil
}

// logBytes is how much of a replica's log is kept after a failure: its end.
const logBytes = 64 << 20

// logName is the file in Options.Logs with a replica's log.
func logName(scenario string, id int) string { return fmt.Sprintf("%s-replica-%d.log", scenario, id) }

// keepLogs copies the replicas' logs before the cluster removes them.
func (s *scene) keepLogs() error {
	if s.o.Logs == "" {
		return nil
	}
	var all []error
	for id := 1; id <= s.o.Cluster.Replicas+s.o.Cluster.Gateways+s.o.Cluster.Spare; id++ {
		text, err := tail(s.own.Log(id), logBytes)
		if err == nil {
			err = os.WriteFile(filepath.Join(s.o.Logs, logName(s.scenario.Name, id)), text, 0o600)
		}
		all = append(all, err)
	}
	return errors.Join(all...)
}
