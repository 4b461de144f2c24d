// These declarations are shared by the two files of the fake card. fakecard.c has the queues, and
// fakecard_ports.c has the devices.
#ifndef EXCHANGE_VERBS_FAKECARD_H
#define EXCHANGE_VERBS_FAKECARD_H

#include <infiniband/verbs.h>

enum { LONGEST = 16 << 10, READS_ANSWERED = 16, READS_ASKED = 4, VENDOR_ERROR = 0x81 };

// These are the faults that the fake driver can have: see fakeDriver in fakecard.go.
enum {
	FORCES_WRITE = 1, KEEPS_WRITE = 2, IGNORES_NO_FLAGS = 4, RESET_IS_ERROR = 8, IGNORES_KEYS = 16,
	NO_LOOPBACK = 32, NO_QUEUE_PAIRS = 64,
};

// fakecard_port has the properties of a port that a test can set: see fakePort in fakecard.go.
struct fakecard_port {
	int network, down, infiniband, needs_grh;
	int moved; // the address is in GID 2 instead of GID 1
	int lid;
	uint8_t address[16];
};

// fakecard_path has the port and the headers with which a queue pair sends its packets.
struct fakecard_path {
	int port, pkey_index;
	struct ibv_ah_attr ah;
};

void fakecard_attach(struct ibv_context *c);
// fakecard_set_path copies the attributes of ibv_modify_qp that describe the path into *path. It
// returns 0 or an errno.
int fakecard_set_path(struct ibv_context *c, struct fakecard_path *path, const struct ibv_qp_attr *a, int mask);
// fakecard_connects reports whether the packets of one queue pair arrive at the other.
int fakecard_connects(struct ibv_context *from, const struct fakecard_path *out,
		struct ibv_context *to, const struct fakecard_path *in);

// Tests call these functions.
struct fakecard_path fakecard_path_of(struct ibv_qp *qp);
void fakecard_set_driver(int faults);
void fakecard_set_port(int device, int port, struct fakecard_port described);
void fakecard_send_event(struct ibv_context *c, int type, int port);
void fakecard_remove(struct ibv_context *c);

#endif
