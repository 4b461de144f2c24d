package config

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func TestMistypedKeysCostLittleMoreThanCorrectOnes(t *testing.T) {
	load := func(key string) (bytes uint64, err error) {
		text := []byte(leastFile)
		for n := range 2000 {
			text = fmt.Appendf(text, "[[instruments]]\nsymbol = 'S%d'\ntick = '0.01'\n%s = 1\n", n, key)
		}
		path := write(t, string(text))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err = Load(path)
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc, err
	}
	correct, err := load("lot")
	if err != nil {
		t.Fatal(err)
	}
	mistyped, err := load("lot_size")
	if err == nil || !strings.Contains(err.Error(), `line 5: unknown key "instruments.lot_size"`) || mistyped > 2*correct {
		t.Errorf("%d bytes, against %d for a correct file: %.200v", mistyped, correct, err)
	}
}
