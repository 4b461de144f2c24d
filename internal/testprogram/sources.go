package testprogram

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
)

// statLines is a template for go list. It prints a line for each source file of this module's
// packages, and for their directories, whose times change when a file is added.
const statLines = `{{if and .Module .Module.Main}}{{$dir := .Dir}}stat {{$dir}}
stat {{.Module.GoMod}}
{{range .GoFiles}}stat {{$dir}}/{{.}}
{{end}}{{range .SFiles}}stat {{$dir}}/{{.}}
{{end}}{{range .EmbedFiles}}stat {{$dir}}/{{.}}
{{end}}{{end}}`

// dependOnSources tells go test that the tests' result depends on the source files of a program.
//
// A test binary logs the files and variables that its tests use, and go test repeats a cached
// result while those stay the same. That log is open only within m.Run, so it would miss a call of
// os.Stat in TestMain. This function appends the lines of such calls after m.Run.
func dependOnSources(name string) error {
	path := flag.Lookup("test.testlogfile").Value.String()
	if path == "" { // The result will not be cached.
		return nil
	}
	list := exec.Command("go", "list", "-deps", "-f", statLines, "exchange/cmd/"+name)
	list.Stderr = os.Stderr
	lines, err := list.Output()
	if err != nil {
		return err
	}
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(log, "getenv %s\n%s", builtIn, lines)
	return errors.Join(err, log.Close())
}
