package replica

import "testing"

func TestThePolicyAfterAnEntry(t *testing.T) {
	for _, c := range []struct {
		before, named policy
		kind          byte
		want          policy
	}{
		{policyMemory, policyDisk, entryLead, policyDisk},
		// If a new leader lowers the policy, the stronger one stays in effect until that leader's
		// first entry is on the disks.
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
