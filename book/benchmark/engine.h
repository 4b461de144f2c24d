// What the benchmark and an engine exchange, as its contract lays it out in memory.

#include <stdint.h>
#include <stdlib.h>

// A message asks for something: to enter an order, or to cancel or modify the one with its number.
// The benchmark also gives what follows kind by itself, of a cancel only the first two fields.
typedef struct {
  uint64_t order;
  uint64_t sequence;
  int64_t price;  // ticks
  uint32_t quantity;
  uint8_t side;  // 0: buy, 1: sell
  uint8_t immediate_or_cancel;
  uint8_t unused[2];
} request;

typedef struct {
  uint8_t kind;  // 0: enter, 1: cancel, 2: modify
  uint8_t unused[7];
  request request;
} message;

enum { accepted, traded, cancelled, modified, cancel_rejected, modify_rejected };

typedef struct {
  uint8_t kind;
  uint8_t side;
  uint8_t unused[6];
  uint64_t sequence;  // of the message that caused it
  uint64_t order;
  int64_t price;
  uint32_t quantity;
  uint32_t unused2;
  uint64_t maker, taker;  // of a trade: the resting order and the incoming one
  uint64_t unused3;
} report;

// A queue takes reports from the book's thread to one that reads them. Each thread writes one count
// only, and the counts are in cache lines of their own.
typedef struct {
  report *reports;
  uint64_t size;  // a power of two
  uint8_t apart[64];
  uint64_t written;
  uint8_t apart2[64];
  uint64_t read;
  int caught_up;  // the reader's
  uint8_t apart3[64];
} queue;

// The functions by which the benchmark makes a queue and reads from it.
typedef struct {
  void *(*create)(uint32_t capacity);
  int (*push)(void *queue, const report *r);
  uint32_t (*drain)(void *queue, report *to, uint32_t most);
  void (*flush)(void *queue);
  void (*destroy)(void *queue);
} transport;

// touched_memory is for a table for whose pages nobody is to wait; NULL: there is none.
void *touched_memory(size_t bytes);

// prebuild_anew forgets the messages of an engine that has ended.
void prebuild_anew(void);
