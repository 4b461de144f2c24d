package main

import "testing"

func TestADrillThatIsJudgedOrComparedHasTheFullLoad(t *testing.T) {
	for flag, want := range map[string]bool{
		"--runs=5": true, "--html=a": true, "--rate=9": false, "--slo=lost=0": false, "--out=a": false, "--against=a": false,
	} {
		f := suiteCommand().Flags()
		if err := f.Parse([]string{flag}); err != nil {
			t.Fatal(err)
		}
		if got := mayBeLight(f); got != want {
			t.Errorf("with %s, mayBeLight is %v", flag, got)
		}
	}
}
