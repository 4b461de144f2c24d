package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/admin"
)

func TestRepeatedFlagsAddUpOrAreRefused(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return " --holidays-file " + path
	}
	for flags, want := range map[string]string{
		"--holidays 2037-01-01 --holidays 2037-04-03,2037-04-06":                                              "2037-01-01,2037-04-03,2037-04-06",
		"--close 17:00 --close 18:00":                                                                         `also given as "17:00"`,
		"--holidays 2037-01-01" + file("good", "date,name\r\n2037-04-03,Good Friday\r\n\r\n# 2037-05-01\r\n"): "2037-01-01,2037-04-03",
		file("dots", "2037-01-01\n03.04.2037\n"):                                                              `line 2: "03.04.2037" is not a date`,
		file("name", "2037-01-01\nEaster\n"):                                                                  `line 2: "Easter" is not a date`,
		file("list", "2037-01-01, 2037-04-03\n"):                                                              "2037-01-01,2037-04-03",
		file("to", "2037-12-24 to 2037-12-28\n"):                                                              "line 1 may mean a range",
		file("short", "2037-12-24..28\n"):                                                                     "line 1 may mean a range",
		file("ends", "from,to\n2037-12-24,2037-12-28\n"):                                                      "line 2 may mean a range",
		file("empty", "# none\n"):                                                                             "there is no date",
	} {
		o := admin.At("/v1/calendar/change")
		c, got := operationCommand(o, "change"), ""
		addUpLists(c)
		err := c.ParseFlags(strings.Fields(flags))
		if err == nil {
			request, failure := requestOf(o, c, []string{"MAIN"}, "ann")
			got, err = request.Get("holidays"), failure
		}
		if got != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %q, error %v", flags, got, err)
		}
	}
}
