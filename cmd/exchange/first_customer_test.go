package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"exchange/internal/cluster"
)

// The page's commands run in a shell, and print what the page shows. Its … stands for any text.
func TestTheFirstCustomerOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/first-customer.md")
	if err != nil {
		t.Fatal(err)
	}
	s, dir, base := newServed(t, nil), t.TempDir(), freeBase(t, []string{"127.0.0.1"})
	inShell := func(commands string) *exec.Cmd {
		c := exec.Command("sh", "-ec", commands)
		c.Dir, c.Env = dir, append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"))
		return c
	}
	// The replica gets free ports, and small tables.
	ports := fmt.Sprint(":", base/100)
	inTest := strings.NewReplacer(":91", ports, "> venue.toml", "| sed s/:91/"+ports+"/g > venue.toml\n"+
		"printf 'limits.orders = 10000\\nlimits.client_ids = 100000\\n' >> venue.toml")
	var printed []byte
	compared, blocks := 0, strings.Split(string(page), "```\n")
	for i := 1; i < len(blocks); i += 2 {
		switch block := blocks[i]; {
		case strings.HasPrefix(block, "exchange serve"):
			s.launch(1, inShell("exec "+block))
			s.until("the replica leads", func() bool {
				return cluster.Look(map[int]string{1: fmt.Sprint("127.0.0.1:", base+51)}, false).Leader == 1
			})
		case strings.HasPrefix(block, "exchange") || strings.HasPrefix(block, "echo"):
			block = inTest.Replace(block)
			if printed, err = inShell(block).CombinedOutput(); err != nil {
				t.Fatalf("%s%v:\n%s", block, err, printed)
			}
		default:
			compared++
			if pattern := strings.ReplaceAll(regexp.QuoteMeta(block), "…",
				".*"); !regexp.MustCompile(pattern).Match(printed) {
				t.Errorf("the page shows\n%sand the commands print\n%s", block, printed)
			}
		}
	}
	if compared < 4 {
		t.Errorf("%d outputs were compared: the reading of the page is broken", compared)
	}
}
