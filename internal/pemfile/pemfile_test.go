package pemfile

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func encoded(blockType string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: blockType, Bytes: der}))
}

func newKey(t *testing.T) (ed25519.PrivateKey, string) {
	_, key, _ := ed25519.GenerateKey(nil)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return key, encoded("PRIVATE KEY", der)
}

func certificate(t *testing.T, name string, key ed25519.PrivateKey) string {
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name, Organization: []string{"A firm of the tests"}}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return encoded("CERTIFICATE", der)
}

// asUTF16 returns an ASCII text as PowerShell saves it.
func asUTF16(text string) string {
	return "\xff\xfe" + strings.Join(strings.Split(strings.ReplaceAll(text, "\n", "\r\n"), ""), "\x00") + "\x00"
}

func TestEveryCertificateCountsOrTheFileIsRefused(t *testing.T) {
	key, keyText := newKey(t)
	a, b := certificate(t, "A", key), certificate(t, "B", key)
	der, _ := pem.Decode([]byte(b))
	eachLine := func(prefix, text string) string {
		return prefix + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n"+prefix) + "\n"
	}
	for name, c := range map[string]struct{ text, want string }{
		"plain":                {a + b, "A B"},
		"no line ends":         {strings.TrimSpace(a) + strings.TrimSpace(b), "A B"},
		"no line end, text":    {strings.TrimSpace(a) + "Bag Attributes\n" + b, "A B"},
		"byte-order marks":     {"\ufeff" + strings.TrimSpace(a) + "\ufeff" + b, "A B"},
		"CRLF":                 {strings.ReplaceAll(a+b, "\n", "\r\n"), "A B"},
		"CR":                   {strings.ReplaceAll(a+b, "\n", "\r"), "A B"},
		"UTF-16":               {asUTF16(a + b), "A B"},
		"UTF-16 after UTF-8":   {a + asUTF16(b), "A B"},
		"Latin-1 between":      {a + "M\xfcller\n======\n\n" + b, "A B"},
		"indented":             {a + eachLine("  ", b), "A B"},
		"blank lines":          {strings.ReplaceAll(a+b, "\n", " \n\n"), "A B"},
		"with the key":         {a + keyText + b, "A B"},
		"commented out":        {a + eachLine("# ", b), "A"},
		"commented markers":    {strings.ReplaceAll(b, "-----BEGIN", "#-----BEGIN") + a, "line 2 is part of a PEM block"},
		"text before a marker": {"old" + b + a, "line 1 is part of a PEM block"},
		"other dashes":         {strings.ReplaceAll(b, "-----", "——") + a, "line 2 is part of a PEM block"},
		"cut at the end":       {a + b[:100], "has no END line"},
		"cut in the middle":    {b[:100] + "\n" + a, "line 1: the PEM block has no END line"},
		"no base64":            {b[:50] + "?" + b[51:] + a, "line 1: the PEM block is damaged"},
		"no certificate":       {"\n" + encoded("CERTIFICATE", der.Bytes[:99]) + a, "line 2: the certificate is not valid"},
		"DER":                  {a + string(der.Bytes), "binary data"},
		"trusted":              {a + encoded("TRUSTED CERTIFICATE", der.Bytes), "convert it with openssl x509"},
		"revocation list":      {a + encoded("X509 CRL", der.Bytes), "revocation lists are not checked"},
		"empty":                {"", "it has no certificate"},
	} {
		all, err := ParseCertificates([]byte(c.text))
		var names []string
		for _, c := range all {
			names = append(names, c.Subject.CommonName)
		}
		wantsError := !strings.HasPrefix(c.want, "A")
		if wantsError && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, %v; want the error %q", name, names, err, c.want)
		} else if !wantsError && strings.Join(names, " ") != c.want {
			t.Errorf("%s: got %v, %v; want %s", name, names, err, c.want)
		}
	}
}

func TestAPairHasItsWholeChain(t *testing.T) {
	key, keyText := newKey(t)
	otherKey, otherText := newKey(t)
	own, issuer := certificate(t, "own", key), certificate(t, "issuer", otherKey)
	for _, c := range []struct{ chain, key, refusal string }{
		{strings.TrimSpace(own) + "\ufeff" + issuer, asUTF16(keyText), ""},
		{keyText + own + issuer, keyText + own + issuer, ""},
		{issuer + own, keyText, "the file's first certificate"},
		{own + issuer[:100], keyText, "chain.pem: line "},
		{own + certificate(t, "renewed", key), keyText, "certificates 1 and 2 have the same key"},
		{own, keyText + otherText, "key.pem: line 4: there is a second private key"},
		{own, encoded("ENCRYPTED PRIVATE KEY", []byte("secret")), "the key has a password"},
		{own, own, "key.pem: it has no private key"},
	} {
		dir := t.TempDir()
		chainPath, keyPath := filepath.Join(dir, "chain.pem"), filepath.Join(dir, "key.pem")
		for path, text := range map[string]string{chainPath: c.chain, keyPath: c.key} {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		pair, err := ReadPair(chainPath, keyPath)
		if c.refusal == "" && len(pair.Certificate) != 2 {
			t.Errorf("got %d of 2 certificates: %v", len(pair.Certificate), err)
		} else if c.refusal != "" && (err == nil || !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("got %v, want %q", err, c.refusal)
		}
	}
}
