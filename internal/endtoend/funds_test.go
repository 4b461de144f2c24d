//go:build long

package endtoend

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/apikey"
	"exchange/internal/cluster"
)

// Keys and balances outlive the leader, FIX and OUCH orders need cover, and no file has a secret.
func TestKeysAndFundsInADemo(t *testing.T) {
	dir := startDemo(t)
	say := func(stdin, command, want string) string {
		t.Helper()
		out, errs, _ := run(t, stdin, append(strings.Fields(command), "--dir", dir)...)
		if !regexp.MustCompile(want).MatchString(out + errs) {
			t.Fatalf("%s: want %s in\n%s%s", command, want, out, errs)
		}
		return out
	}
	var made apikey.Credentials
	if err := json.Unmarshal([]byte(say("", "admin key add OUTSIDE1 --json", `"rights": ?"trade"`)), &made); err != nil {
		t.Fatal(err)
	}
	say("", "admin deposit OUTSIDE1 USD 1000 --id wire-1", "need buying power")
	say("", "admin deposit OFOUCH1 XYZ1 10 --id shares-1", "need buying power")
	say("buy XYZ1 101@10.00\nbuy XYZ1 60@10.00\n", "client --sender CLIENT1", "(?s)insufficient funds.*60")
	say("sell XYZ1 11@10.00\nsell XYZ1 10@9.00\n", "client --ouch demo --username OUCH1", "(?is)reject.*10")

	survey, file := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 })
	if err := syscall.Kill(survey.Status(survey.Leader).PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 && s.Leader != survey.Leader && s.Voters() == 3 })
	say("", "admin deposit OUTSIDE1 USD 1000 --id wire-1", "not again")
	say("", "admin withdraw OUTSIDE1 USD 400.01 --id wire-2", "400 USD available")
	say("", "admin balances", `(?s)BOT2 +BTC +100 +0 +100.*OFOUCH1 +USD +100 .*OUTSIDE1 +USD +900 +500 +400.*USD +30001000 +30001000 +0`)
	seen := say("", "admin key list", `(?s)`+file.APIKeys[0].Key+` +BOT1 +trade +none.*`+made.Key+` +OUTSIDE1 +trade +1000/s`) +
		say("", "admin export", "OUTSIDE1") + say("", "admin actions", made.Key)
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && d.Name() != cluster.FileName {
			text, _ := os.ReadFile(path) // a running replica may have removed it
			seen += string(text)
		}
		return err
	})
	for _, key := range append(file.APIKeys, made) {
		if err != nil || strings.Contains(seen, key.Secret) || strings.Contains(seen, key.Passphrase) {
			t.Errorf("%v; or a file or an answer has the secret of %s", err, key.Participant)
		}
	}
}
