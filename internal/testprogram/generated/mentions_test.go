package generated

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestUnknown(t *testing.T) {
	nothing := func(*cobra.Command, []string) {}
	root := &cobra.Command{Use: "program"}
	group := &cobra.Command{Use: "group WHAT"}
	leaf := &cobra.Command{Use: "leaf FILE", Run: nothing}
	leaf.Flags().StringP("output", "o", "", "")
	leaf.Flags().Bool("all", false, "")
	group.AddCommand(leaf)
	root.AddCommand(group)
	text := "Write `program group leaf --all x -o y` or `program group WHAT`, and `program\ngroup laef`.\n" +
		"```\ngo run ./program group leaf --output=x --every   -remark\nprogram group leaf -x > file  # program none\nprogram --help\nprogram grup\nother --none\n```\n"
	unknown, read := Unknown(root, text)
	want := []string{"program group laef: program group has no command laef", "go run ./program group leaf --output=x --every   -remark: program group leaf has no flag --every",
		"program group leaf -x > file: program group leaf has no flag -x", "program grup: program has no command grup"}
	if got := strings.Join(unknown, "\n"); got != strings.Join(want, "\n") {
		t.Errorf("unknown is\n%s", got)
	}
	if read != 7 {
		t.Errorf("%d command lines were read", read)
	}
}
