//go:build verbs && fakecard

// This file has the fake card's two devices, with two ports each. By default, all ports are active
// RoCE ports on one network.
#define _GNU_SOURCE
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "fakecard.h"
#undef ibv_query_port

enum { DEVICES = 2, PORTS = 2, GIDS = 3 };

// context is an open device. Its events pass through a pipe, whose reading end is async_fd.
struct context {
	struct ibv_context c;
	int events;
};

static struct ibv_device devices[DEVICES] = {{.name = "fakecard0"}, {.name = "fakecard1"}};
static struct fakecard_port ports[DEVICES][PORTS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; // guards ports

// Every port is a full member of the partitions 0x7fff and 5, and a limited member of the partition 6.
static const uint16_t partitions[] = {0xffff, 0x0006, 0x8005};

void fakecard_set_port(int device, int port, struct fakecard_port described)
{
	pthread_mutex_lock(&lock);
	ports[device][port - 1] = described;
	pthread_mutex_unlock(&lock);
}

static struct fakecard_port port_of(struct ibv_context *c, int port)
{
	pthread_mutex_lock(&lock);
	struct fakecard_port p = ports[c->device - devices][port - 1];
	pthread_mutex_unlock(&lock);
	return p;
}

int fakecard_set_path(struct ibv_context *c, struct fakecard_path *path, const struct ibv_qp_attr *a, int mask)
{
	if (mask & IBV_QP_PORT)
		path->port = a->port_num;
	if (mask & IBV_QP_PKEY_INDEX)
		path->pkey_index = a->pkey_index;
	if (!(mask & IBV_QP_AV))
		return 0;
	struct fakecard_port p = port_of(c, path->port);
	if ((p.needs_grh || !p.infiniband) && !a->ah_attr.is_global)
		return EINVAL;
	// GID 0 is an IPv6 address, and a RoCE packet cannot go from there to an IPv4 address.
	if (!p.infiniband && a->ah_attr.grh.sgid_index == 0 && a->ah_attr.grh.dgid.raw[0] == 0)
		return ENETUNREACH;
	struct ibv_gid_entry source;
	if (ibv_query_gid_ex(c, path->port, a->ah_attr.grh.sgid_index, &source, 0))
		return ENODATA;
	path->ah = a->ah_attr;
	return 0;
}

int fakecard_connects(struct ibv_context *from, const struct fakecard_path *out,
		struct ibv_context *to, const struct fakecard_path *in)
{
	struct fakecard_port sender = port_of(from, out->port), receiver = port_of(to, in->port);
	if (receiver.infiniband && out->ah.dlid != receiver.lid)
		return 0;
	if (receiver.needs_grh && !out->ah.is_global)
		return 0;
	return !sender.down && !receiver.down && sender.network == receiver.network && out->pkey_index == in->pkey_index;
}

struct ibv_device **ibv_get_device_list(int *count)
{
	struct ibv_device **list = calloc(DEVICES + 1, sizeof *list);
	for (int i = 0; i < DEVICES; i++)
		list[i] = &devices[i];
	if (count)
		*count = DEVICES;
	return list;
}

void ibv_free_device_list(struct ibv_device **list) { free(list); }
const char *ibv_get_device_name(struct ibv_device *d) { return d->name; }

struct ibv_context *ibv_open_device(struct ibv_device *d)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC))
		return NULL;
	struct context *opened = calloc(1, sizeof *opened);
	opened->c.device = d;
	opened->c.async_fd = ends[0];
	opened->events = ends[1];
	fakecard_attach(&opened->c);
	return &opened->c;
}

void fakecard_remove(struct ibv_context *c)
{
	struct context *opened = (struct context *)c;
	if (opened->events >= 0)
		close(opened->events);
	opened->events = -1;
}

int ibv_close_device(struct ibv_context *c)
{
	fakecard_remove(c);
	close(c->async_fd);
	free(c);
	return 0;
}

void fakecard_send_event(struct ibv_context *c, int type, int port)
{
	struct ibv_async_event e = {.event_type = type, .element.port_num = port};
	if (write(((struct context *)c)->events, &e, sizeof e) != sizeof e)
		abort();
}

int ibv_get_async_event(struct ibv_context *c, struct ibv_async_event *e)
{
	ssize_t n = read(c->async_fd, e, sizeof *e);
	if (n == 0)
		errno = EIO;
	return n == sizeof *e ? 0 : -1;
}

void ibv_ack_async_event(struct ibv_async_event *e) { (void)e; }

int ibv_query_device(struct ibv_context *c, struct ibv_device_attr *a)
{
	(void)c;
	*a = (struct ibv_device_attr){
		.phys_port_cnt = PORTS, .max_qp_rd_atom = READS_ANSWERED, .max_qp_init_rd_atom = READS_ASKED,
		.max_cqe = 1 << 16, .max_qp_wr = 1 << 14,
	};
	return 0;
}

int ibv_query_port(struct ibv_context *c, uint8_t port, struct _compat_ibv_port_attr *attr)
{
	struct ibv_port_attr *a = (void *)attr;
	if (port < 1 || port > PORTS)
		return EINVAL;
	struct fakecard_port p = port_of(c, port);
	a->state = p.down ? IBV_PORT_DOWN : IBV_PORT_ACTIVE;
	a->lid = p.lid;
	a->active_mtu = IBV_MTU_4096;
	a->link_layer = p.infiniband ? IBV_LINK_LAYER_INFINIBAND : IBV_LINK_LAYER_ETHERNET;
	a->flags = p.needs_grh ? IBV_QPF_GRH_REQUIRED : 0;
	a->gid_tbl_len = GIDS;
	a->max_msg_sz = LONGEST;
	return 0;
}

int ibv_query_gid(struct ibv_context *c, uint8_t port, int index, union ibv_gid *g)
{
	*g = (union ibv_gid){0};
	if (index == 0)
		*g = (union ibv_gid){.raw = {0xfe, 0x80, [14] = c->device - devices, [15] = port}};
	if (index == 1 + port_of(c, port).moved)
		memcpy(g->raw, port_of(c, port).address, sizeof g->raw);
	return 0;
}

int _ibv_query_gid_ex(struct ibv_context *c, uint32_t port, uint32_t index, struct ibv_gid_entry *e, uint32_t flags,
		size_t size)
{
	(void)flags;
	memset(e, 0, size);
	ibv_query_gid(c, port, index, &e->gid);
	e->gid_type = port_of(c, port).infiniband ? IBV_GID_TYPE_IB : IBV_GID_TYPE_ROCE_V2;
	e->gid_index = index;
	return e->gid.global.interface_id ? 0 : ENODATA;
}

int ibv_get_pkey_index(struct ibv_context *c, uint8_t port, __be16 key)
{
	(void)c;
	(void)port;
	for (size_t i = 0; i < sizeof partitions / sizeof *partitions; i++)
		if (partitions[i] == be16toh(key))
			return i;
	return -1;
}
