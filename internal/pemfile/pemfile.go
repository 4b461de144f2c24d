// Package pemfile reads certificates and keys from PEM files. Every certificate of a file counts,
// or the file is refused with the line and the cause. The standard library's readers skip what they
// cannot read, and so lock a firm out without an error.
//
//	authorities, err := pemfile.ReadCertificates("clients.pem")
//	pair, err := pemfile.ReadPair("server.pem", "server.key")
package pemfile

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// maxSize bounds a file. The authorities of a whole system have about 200 KiB.
const maxSize = 16 << 20

// ReadCertificates returns all certificates of a file, which is a chain or a list of authorities.
func ReadCertificates(path string) (Certificates, error) {
	return read(path, ParseCertificates)
}

// ParseCertificates is ReadCertificates for the content of a file.
func ParseCertificates(text []byte) (all Certificates, _ error) {
	blocks, err := parseBlocks(text)
	if err != nil {
		return nil, err
	}
	for _, b := range blocks {
		switch {
		case b.Type == "CERTIFICATE":
			c, err := x509.ParseCertificate(b.Bytes)
			if err != nil {
				return nil, fmt.Errorf("line %d: the certificate is not valid (%w); replace or remove it", b.line, err)
			}
			all = append(all, c)
		case b.isKey(), strings.HasSuffix(b.Type, " PARAMETERS"):
			// One file may serve as both the certificate's and the key's.
		default:
			return nil, fmt.Errorf("line %d: a block %s is not supported; %s", b.line, b.Type, remedyFor(b.Type))
		}
	}
	if len(all) == 0 {
		return nil, errors.New("it has no certificate; use a PEM file")
	}
	return all, nil
}

func remedyFor(blockType string) string {
	switch blockType {
	case "TRUSTED CERTIFICATE", "X509 CERTIFICATE":
		return "convert it with openssl x509"
	case "PKCS7":
		return "convert it with openssl pkcs7 -print_certs"
	case "X509 CRL":
		return "revocation lists are not checked, so remove it"
	}
	return "put a certificate in its place, or remove it"
}

// ReadPair returns a chain of certificates with the key of the first one. Both paths may name the
// same file.
func ReadPair(certificatePath, keyPath string) (tls.Certificate, error) {
	chain, err := read(certificatePath, parseChain)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := read(keyPath, parseKey)
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return pair, fmt.Errorf("%s and %s: %w; the key must belong to the file's first certificate",
			certificatePath, keyPath, err)
	}
	return pair, nil
}

// parseChain returns the certificates of a text in the form that package tls reads completely.
func parseChain(text []byte) (chain []byte, _ error) {
	all, err := ParseCertificates(text)
	if err != nil {
		return nil, err
	}
	for i, c := range all {
		renewsFirst := !c.IsCA && !c.Equal(all[0]) && bytes.Equal(c.RawSubjectPublicKeyInfo, all[0].RawSubjectPublicKeyInfo)
		if renewsFirst {
			return nil, fmt.Errorf("the certificates 1 and %d have the same key, and only the first would be used; "+
				"remove the older one", i+1)
		}
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return chain, nil
}

// parseKey returns the one private key of a text in the form that package tls reads.
func parseKey(text []byte) (key []byte, _ error) {
	blocks, err := parseBlocks(text)
	if err != nil {
		return nil, err
	}
	for _, b := range blocks {
		switch {
		case !b.isKey():
		case key != nil:
			return nil, fmt.Errorf("line %d: there is a second private key; keep only that of the certificate", b.line)
		case b.Type == "ENCRYPTED PRIVATE KEY" || b.Headers["DEK-Info"] != "":
			return nil, fmt.Errorf("line %d: the key has a password; write it without one, with openssl pkey", b.line)
		default:
			key = pem.EncodeToMemory(b.Block)
		}
	}
	if key == nil {
		return nil, errors.New("it has no private key; use a PEM file")
	}
	return key, nil
}

// read parses a file. Its errors name the file.
func read[T any](path string, parse func([]byte) (T, error)) (none T, _ error) {
	f, err := os.Open(path)
	if err != nil {
		return none, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxSize+1))
	if err != nil {
		return none, err
	}
	if len(text) > maxSize {
		return none, fmt.Errorf("%s: more than %d MB; is it the right file?", path, maxSize>>20)
	}
	parsed, err := parse(text)
	if err != nil {
		return none, fmt.Errorf("%s: %w", path, err)
	}
	return parsed, nil
}
