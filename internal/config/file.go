package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"exchange/internal/cli/spelling"
	"exchange/internal/cli/textfile"

	"github.com/pelletier/go-toml/v2"
)

// Error is everything that is wrong with a configuration file.
type Error struct {
	File     string
	Problems []Problem
}

// Problem is one thing that is wrong.
type Problem struct {
	Line int // in the file; 0: something that it lacks
	Text string
	key  string // like members[0].http
}

func (p Problem) String() string {
	if p.Line == 0 {
		return p.Text
	}
	return fmt.Sprintf("line %d: %s", p.Line, p.Text)
}

func (e *Error) Error() string {
	if len(e.Problems) == 1 {
		return "config " + e.File + ": " + e.Problems[0].String()
	}
	text := fmt.Sprintf("config %s: %d errors", e.File, len(e.Problems))
	for _, p := range e.Problems {
		text += "\n  " + p.String()
	}
	return text
}

const (
	// maxProblems bounds what is reported of one file.
	maxProblems = 100
	// The decoder stops at a wrong line, and must then read the file again without it. maxReread
	// bounds the lines that are read again, so a large file may show fewer problems at a time.
	maxReread = 30_000
)

// Load reads a TOML file over the defaults and checks it. A table or list that the file names
// replaces the default one. The error is a *Error with all that is wrong, if the file can be
// read at all.
func Load(path string) (*Config, error) {
	text, err := textfile.Read(path)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("config: %w; `exchange config print-defaults` writes one to start from", err)
		}
		return nil, fmt.Errorf("config: %w", err)
	}
	s, err := expand(path, text)
	if err != nil {
		return nil, err
	}
	f := readConfigFile(s.text, nil)
	if f.config.Join != "" {
		if f, err = loadJoined(path, s.text, f); err != nil {
			return nil, s.locate(err)
		}
	}
	for _, in := range s.includes {
		f.config.included = append(f.config.included, in.path)
	}
	c, err := f.checked(path, func(c *Config) []Problem { return append(c.problems(), c.portsOfFile()...) })
	return c, s.locate(err)
}

// checked returns the configuration, or all problems of the file with their lines.
func (f *configFile) checked(path string, problems func(*Config) []Problem) (*Config, error) {
	if f.read {
		f.noteWritten()
		if err := f.config.dataPaths(path).Resolve(); err != nil {
			f.add(f.places.near("dir"), "dir", "dir: "+err.Error())
		}
		for _, p := range problems(&f.config) {
			if !f.unread["participants"] || !strings.Contains(p.Text, "is not in participants") {
				f.add(f.places.near(p.key), p.key, p.Text)
			}
		}
	}
	if len(f.problems) > 0 {
		slices.SortStableFunc(f.problems, func(a, b Problem) int { return a.Line - b.Line })
		return nil, &Error{File: path, Problems: f.problems}
	}
	return &f.config, nil
}

// configFile is a file being read.
type configFile struct {
	lines    [][]byte // from 1; those that cannot be read are blank
	base     []byte   // the cluster's settings, for a host that joins
	places   places
	config   Config
	problems []Problem
	unread   map[string]bool // keys whose values are not known: nothing more is said of them
	reread   int             // lines that were read again
	read     bool            // config holds what could be read
}

// readConfigFile reads a text over the defaults, and over base if that is not nil.
func readConfigFile(text, base []byte) *configFile {
	f := &configFile{base: base, lines: append([][]byte{nil}, bytes.Split(text, []byte{'\n'})...), unread: map[string]bool{}}
	if f.parse() {
		f.durations()
		f.decode()
	}
	return f
}

func (f *configFile) text() []byte { return bytes.Join(f.lines[1:], []byte{'\n'}) }

// add notes a problem, unless the key's value could not be read.
func (f *configFile) add(line int, key, text string) {
	for k := key; k != ""; k = parentKey(k) {
		if f.unread[k] {
			return
		}
	}
	text = textfile.Shortened(text)
	if len(f.problems) < maxProblems && !slices.ContainsFunc(f.problems,
		func(p Problem) bool { return p.Text == text && p.Line == line }) {
		f.problems = append(f.problems, Problem{Line: line, key: key, Text: text})
	}
}

// parse finds all lines that are no TOML. Each is left out, so that the others keep their numbers,
// and the rest is read again. It tells whether there is a rest: a file of another kind has too many
// such lines.
func (f *configFile) parse() bool {
	out := 0 // the last line left out
	for round := 0; round < 2*maxProblems && f.reread < maxReread; round++ {
		var line int
		var what string
		f.places, line, what = findPlaces(f.text())
		if line == 0 {
			return true
		}
		f.reread += line
		if begin := f.beginOf(line); begin < line {
			line, what = begin, "the text or list that begins here does not end"
		}
		said := bytes.Trim(f.lines[line], " \t\r\n") // a special space at either end may be the mistake
		key, _, isValue := bytes.Cut(said, []byte("="))
		switch name := strings.Trim(string(said), "[] \t"); {
		case bytes.HasPrefix(said, []byte("[")) && slices.Contains(keysOf(reflect.TypeFor[Config]()), name):
			header := headerOf(name)
			f.add(line, "", fmt.Sprintf("%s is not a table header; write %s", said, header))
			f.lines[line] = []byte(header)
			continue
		case !isValue && out == line-1 && out > 0:
			// It belongs to what was left out before it.
		default:
			f.add(line, "", explainSyntax(f.places.within(line, strings.TrimSpace(string(key))), said, what))
		}
		if isValue {
			f.unread[f.places.within(line, strings.TrimSpace(string(key)))] = true
		}
		f.lines[line] = nil
		out = line
	}
	return false
}

// beginOf gives the line at which the expression begins that went wrong at another: the first key
// behind what was read well.
func (f *configFile) beginOf(wrong int) int {
	for line := f.places.last() + 1; line < wrong && line < len(f.lines); line++ {
		if key, _, isValue := bytes.Cut(bytes.TrimSpace(f.lines[line]), []byte("=")); isValue && len(key) > 0 &&
			!bytes.ContainsAny(key, "#'\"[{,") {
			return line
		}
	}
	return min(wrong, len(f.lines)-1)
}

// headerOf writes the header of one of the configuration's tables.
func headerOf(name string) string {
	if t, ok := fieldType(reflect.TypeFor[Config](), name); ok && t.Kind() == reflect.Slice {
		return "[[" + name + "]]"
	}
	return "[" + name + "]"
}

// durations finds those without a unit: the decoder takes a number for one of nanoseconds.
func (f *configFile) durations() {
	isDuration := map[string]bool{} // by key without its indexes: a list may have thousands of tables
	for _, p := range f.places.all {
		if p.number == "" || p.number == "0" {
			continue
		}
		list, rest, _ := strings.Cut(p.key, "[")
		key := list + strings.TrimLeft(rest, "0123456789]")
		if _, known := isDuration[key]; !known {
			t, ok := fieldType(reflect.TypeFor[Config](), p.key)
			isDuration[key] = ok && t == reflect.TypeFor[Duration]()
		}
		if isDuration[key] {
			f.add(p.line, "", explainValue(p.key, []byte(p.key+" = "+p.number), ""))
			f.unread[p.key] = true
		}
	}
}

// decode fills the configuration, and finds all values of a wrong kind and all unknown keys.
func (f *configFile) decode() {
	for round := 0; round < maxProblems && f.reread < maxReread; round++ {
		f.config = Default()
		f.config.Members, f.config.Instruments, f.config.Participants, f.config.FIXSessions,
			f.config.OUCHAccounts = nil, nil, nil, nil, nil
		if err := f.decodeBase(); err != nil {
			f.add(0, "", fmt.Sprintf("the cluster's settings: %v; run the same version as the members", err))
			return
		}
		unknown, err := textfile.DecodeTOML(f.text(), &f.config)
		var wrong *toml.DecodeError
		switch {
		case errors.As(err, &wrong):
			line, _ := wrong.Position()
			f.reread += line
			begin, key := f.places.at(line)
			if first := f.places.line[key]; first < begin {
				f.add(begin, "", fmt.Sprintf("%s is already set in line %d; %s", key, first, orRepeat(key, f.lines[line])))
				f.leaveOut(line)
				continue
			}
			if dotted, found := f.places.dottedBefore(key, begin); found && f.isHeader(line) {
				f.add(begin, "", fmt.Sprintf("[%s] cannot follow %s in line %d; remove this header, and write its keys "+
					"beside that line, like %s.KEY = VALUE", key, dotted.key, dotted.line, key))
				f.leaveOut(line)
				continue
			}
			f.add(begin, key, explainValue(key, f.lines[line], wrong.Error()))
			f.unread[key] = true
			f.lines[line] = nil
			if begin != line { // a list over several lines
				f.lines[begin] = nil
				f.parse()
			}
		default:
			f.unknownKeys(unknown)
			f.read = err == nil
			if err != nil {
				f.add(0, "", err.Error())
			}
			return
		}
	}
}

// decodeBase reads the cluster's settings. A member of the last release may send removed keys. They
// are ignored whatever their values, because this host's operator cannot edit them.
func (f *configFile) decodeBase() error {
	unknown, err := textfile.DecodeTOML(f.base, &f.config)
	for _, key := range unknown {
		if _, removed := removedKeys[key.String()]; !removed {
			return fmt.Errorf("unknown key %q", key)
		}
	}
	return err
}

// leaveOut takes a line out, and with a table's header all keys of the table.
func (f *configFile) leaveOut(line int) {
	whole := f.isHeader(line)
	f.lines[line] = nil
	for line++; whole && line < len(f.lines) && !f.isHeader(line); line++ {
		f.lines[line] = nil
	}
}

func (f *configFile) isHeader(line int) bool {
	return bytes.HasPrefix(bytes.TrimSpace(f.lines[line]), []byte("["))
}

func (f *configFile) unknownKeys(unknown []textfile.UnknownKey) {
	for _, key := range unknown {
		if len(f.problems) == maxProblems {
			return
		} else if f.checkRemoved(key.Line, key.String()) {
			continue
		}
		last := len(key.Parts) - 1
		table, _ := fieldType(reflect.TypeFor[Config](), strings.Join(key.Parts[:last], "."))
		f.add(key.Line, "", fmt.Sprintf("unknown key %q%s", key, whichKey(key.Parts[last], table)))
		_, whole := f.places.at(key.Line)
		f.unread[strings.TrimPrefix(parentKey(whole)+"."+spelling.Nearest(key.Parts[last], keysOf(table)), ".")] = true
	}
}

// whichKey says what to do with a key that its table does not have.
func whichKey(key string, table reflect.Type) string {
	if key == includeKey {
		return "; name the file instead of sending its text, so that the files that it includes can be read"
	}
	if hint := spelling.Hint(key, keysOf(table)); hint != "" {
		return hint
	}
	var places []string
	config := reflect.TypeFor[Config]()
	for _, name := range keysOf(config) {
		switch t, _ := fieldType(config, name); {
		case name == key:
			return "; it belongs above the first table"
		case t.Kind() == reflect.Struct && slices.Contains(keysOf(t), key):
			places = append(places, "["+name+"]")
		}
	}
	if len(places) > 0 {
		return "; it belongs below " + strings.Join(places, " or ")
	}
	return "; remove it, or see docs/reference/generated/settings.md for all keys"
}

// orRepeat says what to do with a key or a table that stands twice.
func orRepeat(key string, line []byte) string {
	t, known := fieldType(reflect.TypeFor[Config](), key)
	if known && t.Kind() == reflect.Slice && bytes.HasPrefix(bytes.TrimSpace(line), []byte("[")) {
		return "write [[" + key + "]] above each"
	}
	return "keep one of them"
}

// SpecialSpaceAdvice explains a line for which HasSpecialSpace is true.
const SpecialSpaceAdvice = "the line has a special space character that TOML does not accept, perhaps copied from " +
	"a web page or a word processor; retype the line"

// freeText matches the parts of a line in which TOML accepts any space: texts, and a comment.
var freeText = regexp.MustCompile(`'[^']*'|"(\\.|[^"\\])*"|#.*`)

// HasSpecialSpace reports whether a line of a TOML file has a no-break space, or another invisible
// character that is not ASCII, outside its texts and its comment.
func HasSpecialSpace(line string) bool {
	return strings.ContainsFunc(freeText.ReplaceAllString(line, ""), func(r rune) bool {
		return r > unicode.MaxASCII && unicode.In(r, unicode.White_Space, unicode.Cf)
	})
}

// explainSyntax says what to write in place of a line that is no TOML. whole is the key with its
// table.
func explainSyntax(whole string, line []byte, what string) string {
	wanted, _ := fieldType(reflect.TypeFor[Config](), whole)
	key, value, isValue := strings.Cut(strings.TrimSpace(string(line)), "=")
	key, value = strings.TrimSpace(key), strings.TrimSpace(value)
	switch {
	case HasSpecialSpace(string(line)):
		return SpecialSpaceAdvice
	case strings.ContainsAny(string(line), "“”„‘’‚«»"):
		return fmt.Sprintf("%s: typographic quotation marks; write %s = '…' with plain ones", key, key)
	case isValue && value == "":
		return key + ": no value after ="
	case isValue && strings.HasPrefix(value, `"`) && strings.Contains(value, `\`):
		return fmt.Sprintf("%s: %s: a backslash is an escape character in double quotation marks; use single ones", key,
			what)
	case isValue && !strings.ContainsAny(value[:1], `"'[{`) && wanted != nil &&
		wanted != reflect.TypeFor[Duration]() &&
		slices.Contains([]reflect.Kind{reflect.Bool, reflect.Int, reflect.Int64}, wanted.Kind()):
		return explainValue(whole, line, what)
	case isValue && !strings.ContainsAny(value[:1], `"'[{`):
		value = shownValue(key, value)
		return fmt.Sprintf("%s = %s: text needs quotation marks; write %s = '%s'", key, value, key, value)
	case !isValue && !strings.HasPrefix(key, "["):
		return fmt.Sprintf("%q is neither KEY = VALUE nor [TABLE]", shownLine(key))
	case isValue && strings.ContainsAny(value[:1], `"'`) && !strings.Contains(what, "does not end"):
		return fmt.Sprintf("%s: the quotation marks do not enclose one text; write %s = '…' in one line", key, key)
	case !isValue:
		return fmt.Sprintf("%q is not a table header; write [TABLE] or [[TABLE]]", shownLine(key))
	}
	return what
}

// explainValue says what kind of value the key takes.
func explainValue(key string, line []byte, what string) string {
	name, value, _ := strings.Cut(string(line), "=")
	value = strings.TrimSpace(value)
	if value == "" { // a table's header
		return fmt.Sprintf("%s: write %s", strings.TrimSpace(name), headerOf(key))
	}
	wanted := strings.TrimPrefix(what, "toml: ")
	if t, ok := fieldType(reflect.TypeFor[Config](), key); ok {
		switch {
		case t == reflect.TypeFor[Duration]() && strings.Trim(value, "0123456789_.'\"") == "" && value != "":
			wanted = fmt.Sprintf("a duration needs its unit; write it like '%ss' or '%sms'", strings.Trim(value, "'\""),
				strings.Trim(value, "'\""))
		case t == reflect.TypeFor[Duration]():
			wanted = "not a duration; write it like '250ms' or '10s'"
		case t.Kind() == reflect.String:
			wanted = "a text is needed; write it in quotation marks"
		case t.Kind() == reflect.Bool:
			wanted = "true or false is needed, without quotation marks"
		case t.Kind() == reflect.Int || t.Kind() == reflect.Int64:
			wanted = "a whole number is needed, without quotation marks"
		case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.String:
			wanted = "a list of texts is needed; write it like ['A', 'B']"
		case t.Kind() == reflect.Slice:
			wanted = "tables are needed; write a [[" + key + "]] for each"
		case t.Kind() == reflect.Struct:
			wanted = "a table is needed; write [" + key + "]"
		}
	}
	return fmt.Sprintf("%s = %s: %s", key, shownValue(key, value), wanted)
}

// fieldType finds the type of what a key, with or without indexes, stands for.
func fieldType(t reflect.Type, key string) (reflect.Type, bool) {
	for key != "" {
		for t.Kind() == reflect.Slice {
			t = t.Elem()
		}
		var name string
		name, key, _ = strings.Cut(key, ".")
		name, _, _ = strings.Cut(name, "[")
		if t.Kind() == reflect.Map {
			t = t.Elem()
			continue
		} else if t.Kind() != reflect.Struct {
			return t, false
		}
		fields := textfile.FieldsOf(t)
		i := slices.IndexFunc(fields, func(f textfile.Field) bool { return f.Key == name })
		if i < 0 {
			return t, false
		}
		t = fields[i].Type
	}
	return t, true
}

// keysOf lists the keys of a table, or of a list's tables.
func keysOf(t reflect.Type) (keys []string) {
	for t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for _, f := range textfile.FieldsOf(t) {
		keys = append(keys, f.Key)
	}
	return keys
}
