package replica

import "testing"

func TestThePolicyAfterAnEntry(t *testing.T) {
	for _, c := range []struct {
		before, named policy
		kind          byte
		want          policy
	}{
		{policyMemory, policyDisk, entryLead, policyDisk},
		// A new leader's first entry (entryLead) may raise the policy, but does not lower it. The
		// stronger policy still applies to that entry, and the weaker one begins with the next
		// entry.
		{policyDisk, policyMemory, entryLead, policyDisk},
		{policyDisk, policyMemory, entryPayload, policyMemory},
		// An entry that an earlier release wrote names no policy, so the configured policy applies.
		{policyDisk, 0, entryPayload, policyOneDisk},
	} {
		if got := c.before.after(c.named.firstByte(c.kind), policyOneDisk); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
