package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"time"

	"github.com/pelletier/go-toml/v2"
)

// Install chooses the program for a replica's next start; empty: Options.Binary. The replica's file
// stays as it is.
func (c *Cluster) Install(id int, program string) { c.programs.Store(id, program) }

// program is what a replica is started with.
func (c *Cluster) program(id int) string {
	program := c.options.Older
	if installed, is := c.programs.Load(id); is {
		program = installed.(string)
	}
	if program == "" {
		return c.options.Binary
	}
	return program
}

// defaultsTimeout bounds the wait for a program's default configuration.
const defaultsTimeout = 20 * time.Second

// forProgram takes the keys that another build does not know out of a configuration.
func forProgram(program string, text []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), defaultsTimeout)
	defer cancel()
	var known, own map[string]any
	defaults, err := exec.CommandContext(ctx, program, "config", "print-defaults").Output()
	if err == nil {
		err = toml.Unmarshal(defaults, &known)
	}
	if err == nil && known["members"] == nil {
		err = fmt.Errorf("it prints no members")
	}
	if err != nil {
		return nil, fmt.Errorf("%s config print-defaults: %w; name the file of an exchange program", program, err)
	}
	if err := toml.Unmarshal(text, &own); err != nil {
		return nil, err
	}
	keepKnown(own, known)
	return toml.Marshal(own)
}

// keepKnown removes the keys of a table, or of a list's tables, that an example lacks.
func keepKnown(value, example any) {
	switch value := value.(type) {
	case map[string]any:
		known, _ := example.(map[string]any)
		for key := range value {
			if _, is := known[key]; is {
				keepKnown(value[key], known[key])
			} else {
				delete(value, key)
			}
		}
	case []any:
		if known, _ := example.([]any); len(known) > 0 {
			for _, entry := range value {
				keepKnown(entry, known[0])
			}
		}
	}
}
