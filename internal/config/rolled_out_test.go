package config

import "testing"

func TestARolledOutFileMayLeaveSectionsToCommands(t *testing.T) {
	const account = "ouch_accounts = [{username='U', password='word', participant='F'}]\n"
	for data, valid := range map[string]bool{
		"participants = ['F']\n":           true,
		account:                            true,
		"participants = ['G']\n" + account: false,
	} {
		text := "dir = '/data'\n" + loneMember + data
		if _, err := Load(writeIncluding(t, "own.toml", text)); err == nil {
			t.Errorf("%q is accepted without rolled_out", data)
		}
		c, err := Load(writeIncluding(t, "own.toml", "rolled_out = true\n"+text))
		if (err == nil) != valid || (valid && c.HasSchedule()) {
			t.Errorf("%q with rolled_out: error %v; want valid: %t, and no schedule", data, err, valid)
		}
	}
}
