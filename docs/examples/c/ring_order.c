// ring_order enters orders over OUCH through shared memory, and prints the exchange's answers.
// It follows ring/README.md, and needs nothing but Linux and the C library:
//
//     cc -O2 -o ring_order ring_order.c
//     ./ring_order SOCKET USERNAME PASSWORD SYMBOL ORDERS
#define _GNU_SOURCE
#include <endian.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { LINE = 64, HEADER = 8, MAX_FRAME = 4096, CONTROL = 4096, POLLS = 100000 };

// ring is one direction. at is this side's position in it.
struct ring {
    uint8_t *bytes;
    _Atomic uint64_t *taken;
    _Atomic uint32_t *wants_frame, *wants_room;
    uint64_t at;
};

static int sock;
static uint64_t size;
static struct ring requests, answers;

static void fail(const char *what) {
    fprintf(stderr, "ring_order: %s\n", what);
    exit(1);
}

static void fail_with_reason(void) {
    char reason[1025] = "";
    recv(sock, reason, sizeof reason - 1, MSG_WAITALL);
    fail(reason);
}

// crc32c continues a checksum. A fast client uses the processor's instruction instead.
static uint32_t crc32c(uint32_t crc, const uint8_t *data, size_t length) {
    crc = ~crc;
    for (size_t i = 0; i < length; i++) {
        crc ^= data[i];
        for (int bit = 0; bit < 8; bit++) {
            crc = (crc >> 1) ^ (crc & 1 ? 0x82F63B78 : 0);
        }
    }
    return ~crc;
}

static _Atomic uint64_t *header_of(struct ring *r) { return (_Atomic uint64_t *)(r->bytes + r->at % size); }
static uint16_t mark_of(struct ring *r) { return (uint16_t)(r->at / size) | 0x8000; }
static int has_frame(struct ring *r) { return (uint16_t)(*header_of(r) >> 16) == mark_of(r); }
static uint64_t frame_bytes(size_t length) { return (HEADER + length + LINE - 1) / LINE * LINE; }
static uint64_t least(uint64_t a, uint64_t b) { return a < b ? a : b; }

static void ring_if_asked(_Atomic uint32_t *word) {
    if (*word != 0 && atomic_exchange(word, 0) != 0) {
        send(sock, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
}

// await_bell returns 0 when the socket has ended.
static int await_bell(void) {
    char bells[64];
    return recv(sock, bells, sizeof bells, 0) > 0;
}

static struct ring ring_at(uint8_t *words, uint8_t *bytes) {
    return (struct ring){bytes, (void *)words, (void *)(words + 128), (void *)(words + 256), 0};
}

static void connect_rings(const char *path) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof address.sun_path) fail("the socket's path is too long");
    strcpy(address.sun_path, path);
    sock = socket(AF_UNIX, SOCK_STREAM, 0);
    if (connect(sock, (struct sockaddr *)&address, sizeof address) != 0) fail("cannot connect");

    struct { char magic[8]; uint16_t version, replica; uint32_t size; } greeting;
    union { struct cmsghdr header; char space[CMSG_SPACE(sizeof(int))]; } rights;
    struct iovec part = {&greeting, sizeof greeting};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &rights, .msg_controllen = sizeof rights};
    if (recvmsg(sock, &message, 0) != sizeof greeting || memcmp(greeting.magic, "EXCHRING", 8) != 0) fail("no greeting");
    if (greeting.size == 0) fail_with_reason();
    if (greeting.version != 1 || CMSG_FIRSTHDR(&message) == NULL) fail("unknown version, or no memory");

    int file;
    memcpy(&file, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof file);
    size = greeting.size;
    uint8_t *memory = mmap(NULL, CONTROL + 2 * size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, file, 0);
    close(file);
    char ready;
    if (memory == MAP_FAILED || send(sock, "", 1, MSG_NOSIGNAL) != 1 || recv(sock, &ready, 1, 0) != 1) fail("no handshake");
    if (!ready) fail_with_reason();
    requests = ring_at(memory + 512, memory + CONTROL);
    answers = ring_at(memory + 1024, memory + CONTROL + size);
    printf("replica %u, leader %u\n", greeting.replica, *(_Atomic uint32_t *)memory);
}

static uint64_t room_in(struct ring *r) {
    return least(size - LINE - (r->at - *r->taken), least(size - r->at % size, MAX_FRAME));
}

static void write_bytes(const uint8_t *data, size_t left) {
    struct ring *r = &requests;
    while (left > 0) {
        if (room_in(r) == 0) {
            *r->wants_room = 1;
            if (room_in(r) == 0 && !await_bell()) fail("the connection has ended");
            continue;
        }
        size_t length = least(left, room_in(r) - HEADER);
        _Atomic uint64_t *place = header_of(r);
        uint64_t header = length | (uint64_t)mark_of(r) << 16 | (uint64_t)crc32c(r->at / LINE, data, length) << 32;
        memcpy((uint8_t *)place + HEADER, data, length);
        r->at += frame_bytes(length);
        if (has_frame(r)) *header_of(r) = 0;
        *place = header;
        ring_if_asked(r->wants_frame);
        data += length;
        left -= length;
    }
}

// read_frame waits for a frame, and copies its data. data has room for MAX_FRAME bytes.
static size_t read_frame(uint8_t *data) {
    struct ring *r = &answers;
    for (int polls = 0; !has_frame(r); polls++) {
        if (polls < POLLS) continue;
        *r->wants_frame = 1;
        if (!has_frame(r) && !await_bell() && !has_frame(r)) fail("the connection has ended");
    }
    uint64_t header = *header_of(r);
    size_t length = header & 0xFFFF;
    if (length == 0 || length > least(MAX_FRAME, size - r->at % size) - HEADER) fail("a frame has a wrong length");
    memcpy(data, (uint8_t *)header_of(r) + HEADER, length);
    if (crc32c(r->at / LINE, data, length) != header >> 32) fail("a frame has a wrong checksum");
    r->at += frame_bytes(length);
    if (r->at - *r->taken >= size / 4) {
        *r->taken = r->at;
        ring_if_asked(r->wants_room);
    }
    return length;
}

// From here on everything is as over TCP: packets of SoupBinTCP, and OUCH inside them.

static void read_bytes(uint8_t *to, size_t wanted) {
    static uint8_t frame[MAX_FRAME];
    static size_t used, length;
    for (size_t i = 0; i < wanted; i++) {
        if (used == length) {
            length = read_frame(frame);
            used = 0;
        }
        to[i] = frame[used++];
    }
}

// read_report returns the next OUCH message.
static const uint8_t *read_report(void) {
    static uint8_t packet[1 << 16];
    do {
        read_bytes(packet, 2);
        read_bytes(packet, packet[0] << 8 | packet[1]);
        if (packet[0] == 'J') fail("the login is refused");
    } while (packet[0] != 'S');
    return packet + 1;
}

static void write_packet(char type, const void *payload, size_t length) {
    uint8_t packet[128] = {0, length + 1, type};
    memcpy(packet + 3, payload, length);
    write_bytes(packet, 3 + length);
}

static void put32(char *at, uint32_t value) { memcpy(at, &(uint32_t){htobe32(value)}, 4); }
static uint32_t get32(const uint8_t *at) { return (uint32_t)at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3]; }

int main(int argc, char **argv) {
    if (argc != 6) fail("usage: ring_order SOCKET USERNAME PASSWORD SYMBOL ORDERS");
    connect_rings(argv[1]);

    char text[64];
    write_packet('L', text, snprintf(text, sizeof text, "%-6.6s%-10.10s%10s%20d", argv[2], argv[3], "", 0));
    write_packet('U', "Q", 1); // asks for the next UserRefNum
    const uint8_t *report;
    do {
        report = read_report();
    } while (report[0] != 'Q');
    uint32_t number = get32(report + 9);

    // An Enter Order: buy 100 at 1.00 for the day. The dots are replaced by numbers.
    snprintf(text, sizeof text, "O....B....%-8.8s........0YPNN%-14s", argv[4], "from-c");
    put32(text + 6, 100);
    put32(text + 18, 0);
    put32(text + 22, 10000);
    text[45] = text[46] = 0; // no tags
    for (int left = atoi(argv[5]); left > 0; left--, number++) {
        put32(text + 1, number);
        write_packet('U', text, 47);
        do {
            report = read_report();
        } while (report[0] != 'A' && report[0] != 'J');
        printf("order %u: %s\n", get32(report + 9), report[0] == 'A' ? "accepted" : "rejected");
    }
    *answers.taken = answers.at; // the receipt for all that was read
    return 0;
}
