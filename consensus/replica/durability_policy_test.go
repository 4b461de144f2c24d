package replica

import "testing"

func TestThePolicyAfterAnEntry(t *testing.T) {
	for _, c := range []struct {
		before, named policy
		kind          byte
		want          policy
	}{
		{policyMemory, policyDisk, entryLead, policyDisk},
		{policyDisk, policyMemory, entryLead, policyDisk}, // not before that entry is on the disks
		{policyDisk, policyMemory, entryPayload, policyMemory},
		{policyDisk, 0, entryPayload, policyOneDisk}, // of an earlier program: the configured one
	} {
		if got := c.before.after(c.named.firstByte(c.kind), policyOneDisk); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
