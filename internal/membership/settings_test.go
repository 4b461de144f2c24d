package membership

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"exchange/consensus/replica"

	"github.com/pelletier/go-toml/v2"
)

// keysOf reads keys that are separated by blanks; empty: none.
func keysOf(t *testing.T, text string) (keys map[string]any) {
	if err := toml.Unmarshal([]byte(strings.ReplaceAll(text, " ", "\n")), &keys); err != nil {
		t.Fatal(err)
	}
	return keys
}

// wrongSettings returns the cases in which a host that joins does not get the cluster's settings.
func wrongSettings(t *testing.T) (cases []string) {
	const gateway = "durability='none' t.a=9"
	for _, c := range []struct {
		name, saved string
		voters      []string // "-" does not answer
		want        string
	}{
		{"through a gateway", "", []string{"durability='disk' t.a=1"}, "durability='disk' t.a=1"},
		{"each voter differs in a key", "", []string{"t.a=2 t.b=1", "t.a=1 t.b=2 c=1", "t.a=1 t.b=1"}, "t.a=1 t.b=1"},
		{"old copies", "t.a=1", []string{"t.a=2", "t.a=1 join='x'", "t.a=1 join='x'"}, "t.a=2"},
		{"the others are down", "durability='disk' t.a=1", []string{"durability='none' t.a=2", "-", "-"}, "durability='disk' t.a=1"},
		{"all are down", "durability='disk' t.a=1", []string{"-"}, "durability='disk' t.a=1"},
		{"lowered", "durability='disk'", []string{"durability='none'", "durability='none'"}, "durability='none'"},
	} {
		members := []Member{{ID: 9, Voter: true}, {ID: 8}}
		for i, text := range c.voters {
			voter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if text == "-" {
					w.WriteHeader(http.StatusServiceUnavailable)
				}
				fmt.Fprint(w, strings.ReplaceAll(text, " ", "\n"))
			}))
			defer voter.Close()
			members = append(members, Member{ID: i + 1, Voter: true, Addresses: map[string]string{"state": voter.URL}})
		}
		got, err := testProgram.agreedSettings(t.Context(), &replica.Config{ID: 9}, members, keysOf(t, gateway), keysOf(t, c.saved))
		if err != nil || fmt.Sprint(got) != fmt.Sprint(keysOf(t, c.want)) {
			cases = append(cases, fmt.Sprintf("%s: %v, %v", c.name, got, err))
		}
	}
	copied := filepath.Join(t.TempDir(), "copy.toml")
	if err := os.WriteFile(copied, []byte("a = 1\n[[members]]\nid = 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := Settings([]byte("a = 2"), copied, nil); err != nil || string(text) != "a = 1\n" {
		cases = append(cases, fmt.Sprintf("a member that has joined answers %q, %v", text, err))
	}
	return cases
}

func TestAHostTakesTheVotersSettings(t *testing.T) {
	for _, c := range wrongSettings(t) {
		t.Error(c)
	}
}

// awaitMember drives a request whose member stays a learner or a follower, in virtual time.
func awaitMember(t *testing.T, role string) (err error) {
	synctest.Test(t, func(*testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		defer cancel()
		row := Row{Member: Member{ID: 4, Joining: true}, Role: role, Note: "has no journal"}
		_, err = Drive(ctx, url.Values{"wait": {"30s"}}, func(url.Values) (*Progress, error) {
			row.Applied++
			return &Progress{Members: []Row{row}, Awaited: 4}, nil
		}, func(string) {})
	})
	return err
}

func TestWaitEndsWhenAMemberMakesNoProgress(t *testing.T) {
	if err := awaitMember(t, "follower"); !strings.Contains(err.Error(), "no progress for 30s: it has no journal") {
		t.Errorf("a member that gets no vote: %v", err)
	}
	if err := awaitMember(t, catchingUp); !strings.Contains(err.Error(), "deadline exceeded") {
		t.Errorf("a member that catches up: %v", err)
	}
}
