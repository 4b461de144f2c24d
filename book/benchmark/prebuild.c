#include <string.h>

#include "_cgo_export.h"

// A call from C to Go takes longer than the translation of one message, so engine_prebuild passes
// messages to Go in batches. The messages of the last, incomplete batch are translated later, when
// they are handled.
enum { translated_at_once = 1024 };
static message gathered[translated_at_once];
static uint32_t count;

void prebuild_anew(void) { count = 0; }

void engine_prebuild(uint8_t kind, const void *r) {
  message *m = &gathered[count++];
  m->kind = kind;
  memcpy(&m->request, r, kind == 1 ? offsetof(request, price) : sizeof(request));  // a cancel has only two fields
  if (count == translated_at_once) {
    translate_all(gathered, count);
    count = 0;
  }
}
