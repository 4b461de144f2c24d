// Package market reads the file of `exchange demo --market`: the reference data of
// `exchange admin export`, and tables that say what the demo does with it.
// docs/reference/market-file.md describes the keys.
//
//	m, err := market.Load("class.toml")
//	options.Market = func(c *config.Config) { m.Configure(c, seed) }
package market

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"exchange/internal/cli/textfile"
	"exchange/internal/config"
	"exchange/internal/play"

	"github.com/pelletier/go-toml/v2"
)

// File is a market file that has been checked.
type File struct {
	Demo struct {
		// Seed fixes all keys and passwords.
		Seed string `toml:"seed"`
		// Ranking is the currency in which the page ranks the firms.
		Ranking string `toml:"ranking"`
	} `toml:"demo"`
	// Firms has one element for each firm, without a Count.
	Firms          []Firm         `toml:"firms"`
	Flows          []Flow         `toml:"flows"`
	Traders        []Traders      `toml:"traders"`
	Counterparties []Counterparty `toml:"counterparties"`
	Actions        []Action       `toml:"actions"`

	// Dir is where the file's relative paths begin.
	Dir string `toml:"-"`

	// Record is what the market remembers of its earlier starts. Configure adds to it.
	Record *Record `toml:"-"`

	tables    []Firm // the [[firms]] as they are written
	reference *config.Config
	sections  map[string]bool // the keys of the reference data that the file has
}

// Firm is a participant with an API key, a FIX session and an OUCH account.
type Firm struct {
	Name     string `toml:"name"`
	Count    *int   `toml:"count"`
	Password string `toml:"password"`
	// Funds has the opening balances by currency, as numbers or texts.
	Funds map[string]any `toml:"funds"`
	config.ParticipantLimits
}

// Flow is a file that is played into an instrument, or generated flow.
type Flow struct {
	Symbol   string `toml:"symbol"`
	File     string `toml:"file"`
	Recorded string `toml:"recorded"`
	From     string `toml:"from"`
	Loop     bool   `toml:"loop"`
	Speed    any    `toml:"speed"`

	// Pace is the Speed as a number.
	Pace       float64 `toml:"-"`
	start      time.Duration
	backstop   int64 // in units; see sizeBackstop
	instrument instrument
}

// Traders are sample traders in some instruments.
type Traders struct {
	Symbols []string `toml:"symbols"`
	Count   *int     `toml:"count"`

	instruments []instrument
}

// Counterparty trades in an instrument by the table of package counterparty.
type Counterparty struct {
	Symbol string `toml:"symbol"`

	Instrument play.Instrument `toml:"-"`
}

// Action is an admin command, or a fault of the leader, at a time.
type Action struct {
	At     string          `toml:"at"`
	Admin  string          `toml:"admin"`
	Leader string          `toml:"leader"`
	For    config.Duration `toml:"for"`

	// Words are those of Admin.
	Words []string `toml:"-"`
	// Operation and Request are what the words ask for. The reader of the command line sets them.
	Operation string     `toml:"-"`
	Request   url.Values `toml:"-"`
	// after counts from the market's start, or with byClock from midnight.
	after   time.Duration
	byClock bool
}

// The values of Action.Leader.
const (
	Kill  = "kill"
	Stall = "stall"
)

// Due returns when the action is due in a market that began at a time. A time of day is local, and
// is the next one after that beginning.
func (a *Action) Due(began time.Time) time.Time {
	if !a.byClock {
		return began.Add(a.after)
	}
	year, month, day := began.Date()
	for ; ; day++ {
		due := time.Date(year, month, day, 0, 0, int(a.after/time.Second), int(a.after%time.Second), began.Location())
		if !due.Before(began) {
			return due
		}
	}
}

//go:embed samples
var samples embed.FS

// Samples are the markets that come with the program.
var Samples = []string{"sandbox", "certification", "class"}

// Sample returns the text of one of the Samples.
func Sample(name string) ([]byte, error) {
	if !slices.Contains(Samples, name) {
		return nil, fmt.Errorf("there is no sample %q; choose one of: %s", name, strings.Join(Samples, ", "))
	}
	return samples.ReadFile("samples/" + name + ".toml")
}

// Load reads a file, or one of the Samples by its name.
func Load(name string) (*File, error) {
	text, err := Sample(name)
	if err != nil {
		if text, err = textfile.Read(name); errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("--market: %w; name a file, or one of the samples %s", err, strings.Join(Samples, ", "))
		} else if err != nil {
			return nil, fmt.Errorf("--market: %w", err)
		}
	}
	f := &File{Record: NewRecord()}
	f.Dir, err = filepath.Abs(filepath.Dir(name))
	if err != nil {
		return nil, err
	}
	own, reference := split(text)
	f.reference, f.sections, err = config.ReadReference(name, reference)
	if err != nil {
		return nil, err
	}
	err = cmp.Or(f.reference.Day.CheckZone(), f.decode(own))
	if err == nil {
		err = f.check()
	}
	if err != nil {
		return nil, fmt.Errorf("market %s: %w", name, err)
	}
	return f, nil
}

var (
	ownKeys = []string{"demo", "firms", "flows", "traders", "counterparties", "actions"}
	header  = regexp.MustCompile(`^\s*\[\[?\s*(\w+)[^=]*\]\s*(#.*)?$`)
	topKey  = regexp.MustCompile(`^\s*(\w+)[\w.]*\s*=`)
)

// split separates the demo's tables from the reference data. Each part keeps the lines of the other
// as empty lines, so that errors have the file's line numbers.
func split(text []byte) (own, reference []byte) {
	isOwn, inTable := false, false
	for line := range bytes.Lines(text) {
		line = bytes.TrimRight(line, "\r\n")
		key := header.FindSubmatch(line)
		inTable = inTable || key != nil
		if !inTable {
			key = topKey.FindSubmatch(line)
		}
		if key != nil {
			isOwn = slices.Contains(ownKeys, string(key[1]))
		}
		if isOwn {
			own = append(own, line...)
		} else {
			reference = append(reference, line...)
		}
		own, reference = append(own, '\n'), append(reference, '\n')
	}
	return own, reference
}

func (f *File) decode(text []byte) error {
	unknown, err := textfile.DecodeTOML(text, f)
	if len(unknown) > 0 {
		return fmt.Errorf("line %d: unknown key %q; `exchange demo --help` lists the keys", unknown[0].Line, unknown[0])
	}
	if wrong, is := errors.AsType[*toml.DecodeError](err); is {
		return explain(text, wrong)
	}
	return err
}
