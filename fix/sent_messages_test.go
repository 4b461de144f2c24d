package fix

import (
	"bytes"
	"flag"
	"os"
	"testing"
)

// sentFile is for fix/peers/dictionaries.sh, which validates the exchange's messages against the
// dictionaries of other FIX engines.
var sentFile = flag.String("sent", "", "file to write all messages into that the exchange sends in testdata/exchange: version, tab, message, line feed")

var sentMessages bytes.Buffer

func noteSent(v *Version, frame []byte) {
	if *sentFile != "" {
		sentMessages.WriteString(v.Name + "\t")
		sentMessages.Write(frame)
		sentMessages.WriteByte('\n')
	}
}

func writeSent(t *testing.T) {
	if *sentFile == "" {
		return
	}
	if err := os.WriteFile(*sentFile, sentMessages.Bytes(), 0o666); err != nil {
		t.Fatal(err)
	}
}
