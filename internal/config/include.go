package config

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"exchange/internal/cli/textfile"

	"github.com/pelletier/go-toml/v2"
)

// A line include = 'FILE' stands for the text of that file, so that the files of a cluster can
// share one copy of their settings. The name counts from the directory of the file that has the
// line. An included file includes no other.

const includeKey = "include"

var includeLine = regexp.MustCompile(`(?m)^[ \t]*` + includeKey + `[ \t]*=.*$`)

// source is the text of a file, with the included files in place.
type source struct {
	path     string
	text     []byte
	includes []inclusion
}

// inclusion is where an included file stands in a source.
type inclusion struct {
	path         string
	first, lines int
}

// Included returns the paths of the files that the configuration's file includes.
func (c *Config) Included() []string { return c.included }

// WithIncludes returns the text of the file at path, with the files that it includes in place.
func WithIncludes(path string, text []byte) ([]byte, error) {
	decoded, err := textfile.Decode(text)
	if err != nil || !includeLine.Match(decoded) {
		return text, nil // whoever parses the text reports a wrong encoding
	}
	s, err := expand(path, decoded)
	return s.text, err
}

// ErrOnlyOwnKeys says that Peek has read a file, but not the files that it includes.
var ErrOnlyOwnKeys = errors.New("the included files were not read")

// Peek reads some keys of a file and of the files that it includes into the struct that v points
// to. It checks only the syntax, so it also works for the file of another host. If an included file
// cannot be read here, v gets the file's own keys, and the error wraps ErrOnlyOwnKeys.
func Peek(path string, v any) error {
	text, err := textfile.Read(path)
	if err != nil {
		return err
	}
	s, unread := expand(path, text)
	if unread != nil {
		s = source{path: path, text: includeLine.ReplaceAll(text, nil)}
	}
	err = toml.Unmarshal(s.text, v)
	if wrong, is := errors.AsType[*toml.DecodeError](err); is {
		line, _ := wrong.Position()
		return s.locate(&Error{File: path, Problems: []Problem{{Line: line, Text: wrong.Error()}}})
	}
	if err == nil && unread != nil {
		return fmt.Errorf("%w: %w", ErrOnlyOwnKeys, unread)
	}
	return err
}

func expand(path string, text []byte) (s source, err error) {
	s.path = path
	own, whole := 0, 0 // the lines so far, of the file and of the source
	for line := range bytes.Lines(text) {
		own, whole = own+1, whole+1
		if !includeLine.Match(line) {
			s.text = append(s.text, line...)
			continue
		}
		name, more, err := readIncluded(path, line)
		if err == nil && len(s.text)+len(more) > textfile.MaxSize {
			err = fmt.Errorf("the files have more than %d MB together", textfile.MaxSize>>20)
		}
		if err != nil {
			return source{}, &Error{File: path, Problems: []Problem{{Line: own, Text: "include: " + err.Error()}}}
		}
		in := inclusion{path: name, first: whole, lines: 1 + bytes.Count(more, []byte{'\n'})}
		s.text, s.includes = append(append(s.text, more...), '\n'), append(s.includes, in)
		whole += in.lines - 1
	}
	return s, nil
}

// readIncluded reads the file that a line of the file at path names.
func readIncluded(path string, line []byte) (name string, text []byte, err error) {
	var keys map[string]string
	if toml.Unmarshal(line, &keys) != nil || keys[includeKey] == "" {
		return "", nil, errors.New("the name of one file is needed; write it like include = 'settings.toml'")
	}
	name = keys[includeKey]
	if !filepath.IsAbs(name) {
		name = filepath.Join(filepath.Dir(path), name)
	}
	if text, err = textfile.Read(name); err == nil && includeLine.Match(text) {
		err = fmt.Errorf("%s includes a file too; include both here", name)
	}
	return name, text, err
}

// locate changes the lines of an Error from those of the source to those of the files.
func (s source) locate(err error) error {
	if wrong, is := errors.AsType[*Error](err); is {
		for i, p := range wrong.Problems {
			wrong.Problems[i] = s.located(p)
		}
	}
	return err
}

func (s source) located(p Problem) Problem {
	p.Text = s.locateIn(p.Text)
	path, line := s.origin(p.Line)
	if path != s.path {
		return Problem{key: p.key, Text: fmt.Sprintf("%s, line %d: %s", path, line, p.Text)}
	}
	p.Line = line
	return p
}

// origin returns the file and the line from which a line of the source comes.
func (s source) origin(line int) (path string, own int) {
	inserted := 0
	for _, in := range s.includes {
		if line >= in.first+in.lines {
			inserted += in.lines - 1
		} else if line >= in.first {
			return in.path, line - in.first + 1
		}
	}
	return s.path, line - inserted
}

// lineInMessage matches the line of a Problem, and an earlier line to which its text refers.
var lineInMessage = regexp.MustCompile(`(: |\n  | in )line (\d+)([:;])`)

// locateIn changes the lines in a message from those of the source to those of the files.
func (s source) locateIn(message string) string {
	if len(s.includes) == 0 {
		return message
	}
	return lineInMessage.ReplaceAllStringFunc(message, func(match string) string {
		parts := lineInMessage.FindStringSubmatch(match)
		number, _ := strconv.Atoi(parts[2])
		path, line := s.origin(number)
		if path == s.path && parts[1] != " in " { // The message begins with that file's name.
			return fmt.Sprintf("%sline %d%s", parts[1], line, parts[3])
		}
		return fmt.Sprintf("%s%s, line %d%s", parts[1], path, line, parts[3])
	})
}

// Locate takes a replica's error message about the result of WithIncludes for the file at path. It
// changes the lines in that message to those of the files.
func Locate(path, message string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return message // A pipe cannot be read again.
	}
	text, _ := textfile.Read(path) // Without the text, the message stays as it is.
	s, _ := expand(path, text)
	return s.locateIn(message)
}
