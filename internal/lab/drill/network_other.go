//go:build !linux

package drill

import (
	"errors"
	"time"

	"exchange/internal/cluster"
)

// Only Linux has networks for single processes.

type network struct{}

var errOnlyLinux = errors.New("scenarios about the network run on Linux only")

// CanSeparate tells why there can be no networks for replicas here.
func CanSeparate() error { return errOnlyLinux }

// InOwnNetwork starts this program again in a network of its own, where there is such a thing.
func InOwnNetwork() (inside bool, status int, err error) { return false, 0, errOnlyLinux }

func newNetwork(int) (*network, error)              { return nil, errOnlyLinux }
func (n *network) settings(*cluster.Options)        {}
func (n *network) close()                           {}
func (n *network) heal() error                      { return nil }
func (n *network) lose(from, to, port int) error    { return errOnlyLinux }
func (n *network) separate(some ...int) error       { return errOnlyLinux }
func (n *network) cable(id int, state string) error { return errOnlyLinux }
func (n *network) within(int, func() error) error   { return errOnlyLinux }

type siteLink struct{}

func (n *network) link([]int, time.Duration, float64) (*siteLink, error) { return nil, errOnlyLinux }
func (l *siteLink) cut(bool)                                             {}
func (l *siteLink) close()                                               {}
