package textfile

import (
	"bufio"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

const sample = "cluster = 'Zürich'\n\n# 𝄞\nid = 1\n"

func in16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, u)
	}
	return string(b)
}

func in32(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, r := range text {
		b = order.AppendUint32(b, uint32(r))
	}
	return string(b)
}

// One text, saved in every way that editors offer, reads the same; also when it comes byte by byte.
func TestSameTextHoweverSaved(t *testing.T) {
	windows := strings.ReplaceAll(sample, "\n", "\r\n")
	for name, saved := range map[string]string{
		"as it is": sample, "CRLF": windows, "CR": strings.ReplaceAll(sample, "\n", "\r"), "mark": "\uFEFF" + sample, "mark and CRLF": "\uFEFF" + windows,
		"UTF-16 LE": in16(binary.LittleEndian, "\uFEFF"+windows), "UTF-16 BE": in16(binary.BigEndian, "\uFEFF"+windows),
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file")
			if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
				t.Fatal(err)
			}
			if got, err := Read(path); err != nil || string(got) != sample {
				t.Errorf("%v: %q", err, got)
			}
			if got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(saved)))); err != nil || string(got) != sample {
				t.Errorf("byte by byte: %v: %q", err, got)
			}
		})
	}
	if got, err := Decode(nil); err != nil || len(got) != 0 {
		t.Errorf("no text: %v, %q", err, got)
	}
}

// A line that was typed is there before the next one is.
func TestLinesPassAtOnce(t *testing.T) {
	typed, keyboard := io.Pipe()
	defer keyboard.Close()
	lines := bufio.NewScanner(NewReader(typed))
	for _, line := range []string{"orders", "b", ""} {
		go io.WriteString(keyboard, line+"\r")
		if !lines.Scan() || lines.Text() != line {
			t.Fatalf("%q: %v", lines.Text(), lines.Err())
		}
	}
}

func TestWhatCannotBeRead(t *testing.T) {
	dir := t.TempDir()
	file := func(text string) string {
		path := filepath.Join(dir, "file")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, c := range []struct{ path, says string }{
		{dir, "is a directory"},
		{filepath.Join(dir, "none"), "no such file"},
		{file("a\r\nb\r\n# Z\xFCrich"), "line 3: the text is not UTF-8"},
	} {
		if _, err := Read(c.path); err == nil || !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), dir) {
			t.Errorf("%v: it should say %q", err, c.says)
		}
	}
}

// The reader passes on the lines before the first one that is no text, and nothing of that line.
func TestWhatIsNoTextIsRefusedWithItsCause(t *testing.T) {
	for name, c := range map[string]struct{ saved, passed, says string }{
		"UTF-16 LE without mark": {in16(binary.LittleEndian, sample), "", "UTF-16 without a byte-order mark"},
		"UTF-16 BE without mark": {in16(binary.BigEndian, sample), "", "UTF-16 without a byte-order mark"},
		"UTF-32 LE":              {in32(binary.LittleEndian, "\uFEFF"+sample), "", "UTF-32"},
		"UTF-32 BE":              {in32(binary.BigEndian, "\uFEFF"+sample), "", "UTF-32"},
		"workbook":               {"PK\x03\x04\x14\x00\x06\x00\xFF", "", "a workbook"},
		"Latin-1":                {"buy 5\r\nbuy 1\xA0000\r\nbuy 7\r\n", "buy 5\n", "line 2: the text is not UTF-8"},
		"Latin-1 after a mark":   {"\uFEFFbuy 1\xA0000", "", "Latin-1"},
		"half a character":       {"\xFF\xFEa\x00b", "", "cut"},
	} {
		got, err := Decode([]byte(c.saved))
		if string(got) != c.passed || err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %q, %v; want %q, and an error with %q", name, got, err, c.passed, c.says)
		}
	}
}
