package install

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"exchange/internal/cli/textfile"

	"github.com/pelletier/go-toml/v2"
)

const issuedFile = "issued.toml"

// issued is what the directory remembers about the certificates, even after a host's folder is
// removed.
type issued struct {
	PublicNames []string `toml:"public_names" comment:"Each host's certificate for clients has these names too. After an edit, run config init --renew."`
	IDs         []int    `toml:"ids" comment:"A host has had a certificate for each of these ids."`
	Incomplete  bool     `toml:"incomplete,omitempty" comment:"An earlier release may have issued certificates for other ids."`
}

// readIssued reads the directory's record. Release 1.3.0 wrote none, so the ids in the hosts'
// configurations count too, and the record of such a directory stays incomplete.
func readIssued(dir string, hosts []Host) (*issued, error) {
	path := filepath.Join(dir, issuedFile)
	text, err := textfile.Read(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	i := &issued{Incomplete: err != nil && len(hosts) > 0}
	if err := toml.NewDecoder(bytes.NewReader(text)).DisallowUnknownFields().Decode(i); err != nil {
		return nil, fmt.Errorf("%s: %w; it has only the keys public_names, ids and incomplete", path, err)
	}
	if err := checkPublicNames(path, i.PublicNames); err != nil {
		return nil, err
	}
	for _, h := range hosts {
		i.IDs = append(i.IDs, h.ID)
		i.IDs = append(i.IDs, h.listed...)
	}
	return i, nil
}

// addPublicNames adds the names of the flag --public-name.
func (i *issued) addPublicNames(names []string) error {
	i.PublicNames = append(i.PublicNames, names...)
	return checkPublicNames("--public-name", names)
}

func checkPublicNames(source string, names []string) error {
	for _, name := range names {
		if !isHost(name) {
			return fmt.Errorf("%s: %q is no host; write the name or IP address to which clients connect, "+
				"without a port", source, name)
		}
	}
	return nil
}

func (i *issued) write(dir string) error {
	i.PublicNames = slices.Compact(slices.Sorted(slices.Values(i.PublicNames)))
	i.IDs = slices.Compact(slices.Sorted(slices.Values(i.IDs)))
	text, err := toml.Marshal(i)
	if err != nil {
		return err
	}
	return replace(filepath.Join(dir, issuedFile), text)
}
