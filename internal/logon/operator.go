package logon

import (
	"fmt"
	"strings"
)

// Operator may use the administrative port.
type Operator struct {
	Name         string `toml:"name"`
	PasswordHash string `toml:"password_hash" comment:"argon2id hash of the password, from exchange config hash-password."`
}

// CheckOperators validates the operators of a configuration, and refuses a repeated name.
func CheckOperators(all []Operator) error {
	names := map[string]bool{}
	for _, o := range all {
		if err := o.Check(); err != nil {
			return fmt.Errorf("operators: %s: %w", o.Name, err)
		}
		if names[o.Name] {
			return fmt.Errorf("operators: name %q: each once", o.Name)
		}
		names[o.Name] = true
	}
	return nil
}

// Check validates an operator from a file or a command.
func (o *Operator) Check() error {
	if o.Name == "" || len(o.Name) > 32 || !printable(o.Name) || strings.ContainsAny(o.Name, " :") {
		return fmt.Errorf("name %q: 1 to 32 characters without blank and colon", o.Name)
	}
	if err := checkHash(o.PasswordHash); err != nil {
		return fmt.Errorf("password_hash: %w", err)
	}
	return nil
}
