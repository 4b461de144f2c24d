package names

import (
	"net"
	"strings"
	"syscall"
	"testing"
)

func TestTheAdviceFollowsTheSystemsReason(t *testing.T) {
	for reason, want := range map[error]string{
		syscall.EADDRINUSE:    "stop what uses it",
		syscall.EADDRNOTAVAIL: "this host does not have that address",
		syscall.EACCES:        "allow this process",
		new(net.DNSError):     "correct the name service",
		syscall.EMFILE:        "the address is that of",
	} {
		got := ListenAdvice(&net.OpError{Op: "listen", Err: reason}, "fix")
		if !strings.HasPrefix(got, want) || !strings.HasSuffix(got, " fix") {
			t.Errorf("%v: %s", reason, got)
		}
	}
}
