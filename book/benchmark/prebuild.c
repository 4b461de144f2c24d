#include <string.h>

#include "_cgo_export.h"

// A call from C to Go takes longer than a translation, so messages are gathered for it. Those that
// are left over at the end are translated in their turn.
enum { translated_at_once = 1024 };
static message gathered[translated_at_once];
static uint32_t count;

void prebuild_anew(void) { count = 0; }

void engine_prebuild(uint8_t kind, const void *r) {
  message *m = &gathered[count++];
  m->kind = kind;
  memcpy(&m->request, r, kind == 1 ? offsetof(request, price) : sizeof(request));  // a cancel is short
  if (count == translated_at_once) {
    translate_all(gathered, count);
    count = 0;
  }
}
