// This program takes the benchmark's place in the test. It reads one message from each line of
// standard input. For each message it prints the reports, the best prices, and the open quantity at
// the message's price.

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../engine.h"

const transport *engine_get_transport(void);
void engine_init(uint64_t seed, const transport *t, void *queue);
void engine_shutdown(void);
void engine_prebuild(uint8_t kind, const void *r);
void engine_on_new_order(const request *r);
void engine_on_cancel(const request *r);
void engine_on_modify(const request *r);
void engine_on_batch(const message *m, uint32_t n);
void engine_flush(void);
int64_t engine_query_best_bid(void);
int64_t engine_query_best_ask(void);
uint64_t engine_query_depth_at(int64_t price, uint8_t side);

static const char *kinds[] = {"accepted", "traded", "cancelled", "modified", "cancel rejected", "modify rejected"};

static void print(const report *r) {
  printf("  %s %" PRIu64 ": %" PRIu64 " %s %" PRIu32 "@%" PRId64, kinds[r->kind], r->sequence, r->order, r->side ? "sell" : "buy", r->quantity, r->price);
  if (r->kind == traded) printf(", %" PRIu64 " with %" PRIu64, r->taker, r->maker);
  printf("\n");
}

static message messages[4096];
static char words[4096][8];

static int read_all(void) {
  char side[8];
  for (int n = 0;; n++) {
    request *r = &messages[n].request;
    if (scanf("%7s %" SCNu64 " %7s %" SCNu32 "@%" SCNd64, words[n], &r->order, side, &r->quantity, &r->price) != 5) return n;
    r->sequence = n + 1;
    r->side = !strcmp(side, "sell");
    r->immediate_or_cancel = !strcmp(words[n], "ioc");
    messages[n].kind = !strcmp(words[n], "cancel") ? 1 : !strcmp(words[n], "modify") ? 2 : 0;
  }
}

// The argument selects how the messages are passed to the engine: single, batches or prebuilt.
int main(int count, char **arguments) {
  int batches = strcmp(arguments[1], "single"), all = read_all();
  const transport *t = engine_get_transport();
  void *q = t->create(4);
  engine_init(1, t, q);
  for (int i = 0; i < all && !strcmp(arguments[1], "prebuilt"); i++) engine_prebuild(messages[i].kind, &messages[i].request);
  for (int i = 0; i < all; i++) {
    message m = messages[i];
    void (*functions[])(const request *) = {engine_on_new_order, engine_on_cancel, engine_on_modify};
    if (batches) {
      engine_on_batch(&m, 1);
    } else {
      functions[m.kind](&m.request);
    }
    printf("%s %" PRIu64 "\n", words[i], m.request.order);
    report r[4];
    for (uint32_t n; (n = t->drain(q, r, 3));) {
      for (uint32_t i = 0; i < n; i++) print(&r[i]);
    }
    int64_t bid = engine_query_best_bid(), ask = engine_query_best_ask();
    printf("  best ");
    bid == INT64_MIN ? printf("-") : printf("%" PRId64, bid);
    ask == INT64_MAX ? printf(" -") : printf(" %" PRId64, ask);
    printf(", %" PRIu64 " there\n", engine_query_depth_at(m.request.price, m.request.side));
  }
  engine_flush();
  t->flush(q);
  engine_shutdown();
  t->destroy(q);
  return 0;
}
