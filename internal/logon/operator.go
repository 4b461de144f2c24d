package logon

import (
	"fmt"
	"slices"
	"strings"
)

// Operator may use the administrative port.
type Operator struct {
	Name         string `toml:"name" comment:"The operator's name, for the login and the audit log."`
	PasswordHash string `toml:"password_hash" comment:"argon2id hash of the password, from exchange config hash-password."`
	Role         Role   `toml:"role,omitempty" comment:"viewer (reads), market (also halts, phases and trade cancels), treasury (also funds, participants and keys) or admin. Empty: admin."`
}

// Role says what an operator may do. The empty Role is Admin.
type Role string

// The roles. Market and Treasury include Viewer, and Admin includes all.
const (
	Viewer   Role = "viewer"
	Market   Role = "market"
	Treasury Role = "treasury"
	Admin    Role = "admin"
)

// Includes reports whether an operator with the role may do what needs another one.
func (r Role) Includes(needed Role) bool {
	return r == "" || r == Admin || r == needed || needed == Viewer
}

// UnmarshalText lets a command set a role. Operator.Check validates it.
func (r *Role) UnmarshalText(text []byte) error {
	*r = Role(text)
	return nil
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
	if !slices.Contains([]Role{"", Viewer, Market, Treasury, Admin}, o.Role) {
		return fmt.Errorf("role %q; choose one of: viewer, market, treasury, admin", o.Role)
	}
	return nil
}
