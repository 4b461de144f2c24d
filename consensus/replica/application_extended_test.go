package replica

import (
	"errors"
	"io"
)

// extension makes an Application that embeds it an ExtendedApplication. A test overrides the
// methods that it is about.
type extension struct{}

func (extension) ClusterVersion() uint32            { return 0 }
func (extension) Skip()                             {}
func (extension) HasClients() bool                  { return true }
func (extension) MayLag() bool                      { return false }
func (extension) FlushArchive(func() bool) error    { return nil }
func (extension) Piece(string) (io.WriterTo, error) { return nil, errors.ErrUnsupported }

var (
	_ ExtendedApplication = (*laggingRelay)(nil)
	_ ExtendedState       = (*heldCopy)(nil)
	_ ExtendedState       = endlessState{}
)
