// The types that the benchmark and an engine exchange. The benchmark defines the memory layout of
// request, message, report and transport.

#include <stdint.h>
#include <stdlib.h>

// A request has the fields of a new order, a cancel or a modification. A message is a request with
// its kind. The benchmark can also pass a request without a message, and a cancel then has only the
// first two fields.
typedef struct {
  uint64_t order;
  uint64_t sequence;
  int64_t price;  // in ticks
  uint32_t quantity;
  uint8_t side;  // 0 for buy, 1 for sell
  uint8_t immediate_or_cancel;
  uint8_t unused[2];
} request;

typedef struct {
  uint8_t kind;  // 0 for a new order, 1 for a cancel, 2 for a modification
  uint8_t unused[7];
  request request;
} message;

enum { accepted, traded, cancelled, modified, cancel_rejected, modify_rejected };

typedef struct {
  uint8_t kind;
  uint8_t side;
  uint8_t unused[6];
  uint64_t sequence;  // the sequence number of the message that caused the report
  uint64_t order;
  int64_t price;
  uint32_t quantity;
  uint32_t unused2;
  uint64_t maker, taker;  // in a trade, the order numbers of the resting and the incoming order
  uint64_t unused3;
} report;

// A queue passes reports from the book's thread to the benchmark's reader thread. Only the book's
// thread changes written, and only the reader changes read. The padding keeps the two counters in
// separate cache lines.
typedef struct {
  report *reports;
  uint64_t size;  // a power of two
  uint8_t apart[64];
  uint64_t written;
  uint8_t apart2[64];
  uint64_t read;
  int caught_up;  // true if the last drain found fewer reports than it had room for
  uint8_t apart3[64];
} queue;

// A transport has the functions with which the benchmark creates a queue and uses it.
typedef struct {
  void *(*create)(uint32_t capacity);
  int (*push)(void *queue, const report *r);
  uint32_t (*drain)(void *queue, report *to, uint32_t most);
  void (*flush)(void *queue);
  void (*destroy)(void *queue);
} transport;

// touched_memory allocates zeroed memory and writes to all of it, so that its later use causes no
// page faults. It returns NULL if the allocation fails.
void *touched_memory(size_t bytes);

// prebuild_anew drops the messages that engine_prebuild has collected for an earlier engine.
void prebuild_anew(void);
