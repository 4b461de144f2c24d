// Package login reads what a command logs in with: a password, and the files for TLS.
package login

import (
	"crypto/tls"
	"errors"
	"fmt"

	"exchange/internal/pemfile"

	"github.com/spf13/cobra"
)

// TLS has the flags of a command that can speak TLS.
type TLS struct {
	on                                bool
	authority, certificate, key, name string
}

// Flags adds them to a command.
func (o *TLS) Flags(c *cobra.Command) {
	f := c.Flags()
	f.BoolVar(&o.on, "tls", false, "use TLS; each of the other TLS flags implies it")
	f.StringVar(&o.authority, "tls-authority", "", "PEM file with the authority that signed the exchange's certificate (default: the system's)")
	f.StringVar(&o.certificate, "tls-certificate", "", "PEM file with our certificate, if the exchange asks for one")
	f.StringVar(&o.key, "tls-key", "", "PEM file with the key of --tls-certificate")
	f.StringVar(&o.name, "tls-name", "", "name that the exchange's certificate is for (default: the host in the address)")
}

// Config is what to speak TLS with, nil if it is not to be spoken.
func (o *TLS) Config() (*tls.Config, error) {
	if !o.on && o.authority+o.certificate+o.key+o.name == "" {
		return nil, nil
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: o.name}
	if o.authority != "" {
		authority, err := pemfile.ReadCertificates(o.authority)
		if err != nil {
			return nil, fmt.Errorf("--tls-authority: %w", err)
		}
		c.RootCAs = authority.Pool()
	}
	if (o.certificate == "") != (o.key == "") {
		return nil, errors.New("--tls-certificate and --tls-key: give both")
	}
	if o.certificate != "" {
		own, err := pemfile.ReadPair(o.certificate, o.key)
		if err != nil {
			return nil, fmt.Errorf("--tls-certificate, --tls-key: %w", err)
		}
		c.Certificates = []tls.Certificate{own}
	}
	return c, nil
}
