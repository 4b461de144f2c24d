package config

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func TestAFileWithErrorsCostsLittleMoreThanACorrectOne(t *testing.T) {
	load := func(line string, from int) (bytes uint64, err error) {
		text := []byte(leastFile)
		for n := range 2000 {
			text = fmt.Appendf(text, "[[instruments]]\nsymbol = 'S%d'\ntick = '0.01'\n", n)
			if n >= from {
				text = fmt.Appendln(text, line)
			}
		}
		path := write(t, string(text))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err = Load(path)
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc, err
	}
	correct, err := load("lot = 1", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		line, says string
		from       int
	}{
		{"lot_size = 1", `line 5: unknown key "instruments.lot_size"`, 0},
		{"lot_size = 1", `unknown key "instruments.lot_size"`, 1850},
		{"base = 1", "a text is needed", 1850},
		{"base = AB", "needs quotation marks", 1850},
	} {
		bytes, err := load(c.line, c.from)
		if err == nil || !strings.Contains(err.Error(), c.says) || bytes > 3*correct {
			t.Errorf("%s: %d bytes, against %d for a correct file: %.200v", c.line, bytes, correct, err)
		}
	}
}
