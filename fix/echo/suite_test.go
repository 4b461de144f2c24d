package main

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"testing"

	"exchange/fix"
)

// These flags select an external test suite in the notation of QuickFIX's acceptance tests. There,
// a line that starts with I is a message to send, and E is an expected message. Lines with i and e
// connect and disconnect. To run such a suite:
//
//	go test ./fix/echo -run Outside -suite DIRECTORY -begin FIX.4.4
//
// `make fix-suites` runs the suites that come with quickfixgo's module.
var (
	suite  = flag.String("suite", "", "directory of .def files to play")
	begin  = flag.String("begin", "FIX.4.4", "version that they are of")
	tells  = flag.Bool("next-expected", false, "they are for a venue that sends 789 and does not reset with each Logon")
	except = flag.String("except", "", "names of scripts that are left out, without .def and with commas between them")
)

// TestMain lets many scripts run in parallel, because they spend most of their time waiting.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "64"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// TestScripts runs the scripts in testdata over TCP connections, in each FIX version that a script
// applies to.
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) < 10 {
		t.Fatalf("%d scripts: %v", len(files), err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range fix.VersionNames {
			version, _ := fix.VersionNamed(name)
			t.Run(strings.TrimSuffix(filepath.Base(file), ".txt")+"/"+name, func(t *testing.T) {
				t.Parallel()
				s := newScript(t, version)
				steps, settings, ours := readScript(t, string(text), version)
				if !ours {
					return // the script does not apply to this FIX version
				}
				s.play(steps, settings)
			})
		}
	}
}

// TestOutside runs the external test suite that the flag -suite names, if any.
func TestOutside(t *testing.T) {
	if *suite == "" {
		return
	}
	files, err := filepath.Glob(filepath.Join(*suite, "*.def"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d scripts: %v", *suite, len(files), err)
	}
	version, ok := fix.VersionNamed(*begin)
	if !ok {
		t.Fatalf("%s is not spoken", *begin)
	}
	sort.Strings(files)
	leftOut := strings.Split(*except, ",")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(leftOut, strings.TrimSuffix(filepath.Base(file), ".def")) {
			continue
		}
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			newScript(t, version).play(readDefinition(t, string(text)), settings{resetOnLogon: !*tells, nextExpected: *tells})
		})
	}
}
