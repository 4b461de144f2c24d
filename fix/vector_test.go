package fix

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// compareVector checks that each function with vector instructions gives the same result for text
// as its equivalent in Go. One of them, filled.fill, matches a message against a template. To test
// it, compareVector makes a random template from the text, and may then damage the text. It reports
// whether the text still matched the template.
func compareVector(t *testing.T, text []byte, seed uint64) (fits bool) {
	if got, want := checkSum(text), checkSumSoft(text); got != want {
		t.Fatalf("the sum of %q is %d, want %d", text, got, want)
	}

	got := slices.Concat(text, []byte{soh}, bytes.Repeat([]byte{groupSeparator}, vectorBytes))
	want := slices.Clone(got)
	for at := 0; at <= len(text); at++ {
		end := restoreFieldSoft(want, at)
		at = restoreField(got, at)
		if at != end || !bytes.Equal(got, want) {
			t.Fatalf("%q is restored up to %d as %q, want %d and %q", text, at, got, end, want)
		}
	}

	random := rand.New(rand.NewPCG(seed, 0))
	frame := slices.Concat(text[:min(len(text), patternBytes-3)], []byte("=x\x01"))
	var p pattern
	for at := 0; at < len(frame)-1; {
		next := piece{length: uint8(1 + random.IntN(min(vectorBytes, len(frame)-1-at)))}
		next.mask = uint32(uint64(1)<<next.length - 1)
		at += copy(next.text[:next.length], frame[at:])
		for blank := uint8(random.IntN(blanks)); blank != noBlank && frame[at] > groupSeparator; at++ {
			next.blank = blank
		}
		p.pieces = append(p.pieces, next)
	}
	switch at := random.IntN(len(frame) - 1); random.IntN(4) {
	case 0:
		frame[at] = byte(random.IntN(5))
	case 1:
		frame = slices.Delete(frame, at, at+1+random.IntN(len(frame)-1-at))
	}
	var fast, soft filled
	fast.load(text) // bytes left over from an earlier frame must not affect the result
	soft.load(frame)
	fits = soft.matchSoft(p.pieces, len(frame))
	if fast.fill(&p, frame) != fits || fits && fast.values != soft.values {
		t.Fatalf("%q has the values %v, want %v; it fits: %v", frame, fast.values, soft.values, fits)
	}
	return fits
}

func TestVectorInstructionsGiveWhatGoDoes(t *testing.T) {
	const texts = 3000
	random, fitting := rand.New(rand.NewPCG(1, 2)), 0
	for i := range texts {
		text, rare := make([]byte, i%(patternBytes+40)), 2+random.IntN(100)
		for at := range text {
			text[at] = byte(random.Uint32())
			if random.IntN(rare) == 0 {
				text[at] %= 4
			}
		}
		if compareVector(t, text, uint64(i)) {
			fitting++
		}
	}
	if fitting < texts/3 || fitting > texts*9/10 {
		t.Errorf("%d of %d texts fit their patterns", fitting, texts)
	}
}

func FuzzVector(f *testing.F) {
	f.Add(sampleOrder(), uint64(0))
	f.Fuzz(func(t *testing.T, text []byte, seed uint64) { compareVector(t, text, seed) })
}
