#include "engine.h"

#include <string.h>
#include <sys/mman.h>

enum { large_page = 2 << 20 };

void *touched_memory(size_t bytes) {
  void *at = aligned_alloc(large_page, (bytes + large_page - 1) / large_page * large_page);
  if (!at) return NULL;
#ifdef MADV_HUGEPAGE
  madvise(at, bytes, MADV_HUGEPAGE);
#endif
  return memset(at, 0, bytes);
}

static void destroy(void *handle) {
  queue *q = handle;
  free(q->reports);
  free(q);
}

static void *create(uint32_t capacity) {
  queue *q = calloc(1, sizeof *q);
  if (!q) return NULL;
  for (q->size = 1; q->size < capacity;) q->size *= 2;
  q->reports = touched_memory(q->size * sizeof(report));
  if (!q->reports) {
    free(q);
    return NULL;
  }
  return q;
}

static int push(void *handle, const report *r) {
  queue *q = handle;
  if (q->written - __atomic_load_n(&q->read, __ATOMIC_ACQUIRE) == q->size) return 0;
  q->reports[q->written & (q->size - 1)] = *r;
  __atomic_store_n(&q->written, q->written + 1, __ATOMIC_RELEASE);
  return 1;
}

// back_off pauses for roughly ten microseconds. The reader calls it after it has emptied the queue,
// because each poll takes a cache line away from the writer.
static void back_off(void) {
  for (int i = 0; i < 512; i++) {
#if defined(__x86_64__)
    __builtin_ia32_pause();
#elif defined(__aarch64__)
    __asm__ volatile("isb");
#endif
  }
}

static uint32_t drain(void *handle, report *to, uint32_t most) {
  queue *q = handle;
  if (q->caught_up) back_off();
  uint64_t n = __atomic_load_n(&q->written, __ATOMIC_ACQUIRE) - q->read;
  q->caught_up = n < most;
  if (n > most) n = most;
  for (uint64_t i = 0; i < n; i++) to[i] = q->reports[(q->read + i) & (q->size - 1)];
  if (n) __atomic_store_n(&q->read, q->read + n, __ATOMIC_RELEASE);
  return n;
}

static void flush(void *handle) {}  // nothing is buffered, so there is nothing to flush

const transport *engine_get_transport(void) {
  static const transport t = {create, push, drain, flush, destroy};
  return &t;
}
