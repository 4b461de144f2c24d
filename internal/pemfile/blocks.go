package pemfile

import (
	"encoding/pem"
	"fmt"
	"regexp"
	"strings"
)

// block is a PEM block, with the line on which it begins.
type block struct {
	*pem.Block
	line int
}

func (b block) isKey() bool { return strings.HasSuffix(b.Type, "PRIVATE KEY") }

var (
	// toASCII removes the byte-order marks and the zero bytes of UTF-16, and unifies line ends. A
	// decoder for the whole file would not do, because cat joins files of different encodings.
	toASCII  = strings.NewReplacer("\x00", "", "\xef\xbb\xbf", "", "\xff\xfe", "", "\xfe\xff", "")
	lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

	beginLine = regexp.MustCompile(`^-----BEGIN [^-]+-----$`)
	endMarker = regexp.MustCompile(`-----END [^-]+-----`)
	// remains matches what is left of a block whose first line is damaged: a marker, or the start
	// of a certificate in base64.
	remains = regexp.MustCompile(`---(BEGIN|END) |\bMII[A-Za-z0-9+/]{40}`)
	// binary matches the tags of DER's integers and object identifiers.
	binary = regexp.MustCompile(`[\x02\x06]`)
)

// parseBlocks returns all blocks of a text. Other text may stand between them, and a line that
// begins with # is a comment.
func parseBlocks(text []byte) (all []block, _ error) {
	var open strings.Builder // has the lines of the block that has begun
	began := 0
	for i, line := range strings.Split(lineEnds.Replace(toASCII.Replace(string(text))), "\n") {
		for _, part := range partsOf(line) {
			switch {
			case began == 0 && beginLine.MatchString(part):
				began = i + 1
				open.WriteString(part + "\n")
			case began == 0 && binary.MatchString(part):
				return nil, fmt.Errorf("line %d has binary data, such as DER or PKCS #12; convert it to PEM with openssl", i+1)
			case began == 0 && remains.MatchString(part):
				return nil, fmt.Errorf("line %d is part of a PEM block, but no line like -----BEGIN CERTIFICATE----- "+
					"begins that block; copy the block again, or remove all of it", i+1)
			case began == 0:
			case strings.Contains(part, "-----BEGIN"):
				return nil, errNoEnd(began)
			case endMarker.MatchString(part):
				decoded, _ := pem.Decode([]byte(open.String() + part + "\n"))
				if decoded == nil {
					return nil, fmt.Errorf("line %d: the PEM block is damaged, because it is not base64 or has a wrong "+
						"END line; copy the block again", began)
				}
				all, began = append(all, block{decoded, began}), 0
				open.Reset()
			default:
				open.WriteString(part + "\n")
			}
		}
	}
	if began != 0 {
		return nil, errNoEnd(began)
	}
	return all, nil
}

// partsOf divides a line after each END marker, where a joined file had no line end. It leaves out
// blanks and comments.
func partsOf(line string) (parts []string) {
	for part := range strings.SplitSeq(endMarker.ReplaceAllString(line, "$0\n"), "\n") {
		part = strings.TrimSpace(part)
		if part != "" && part[0] != '#' {
			parts = append(parts, part)
		}
	}
	return parts
}

func errNoEnd(line int) error {
	return fmt.Errorf("line %d: the PEM block has no END line, so it may be cut; copy the block again", line)
}
