/*
 * A key-value server with a thread for each connection, a cache, a log and checkpoints. It knows nothing of the harness.
 * Usage: server HOST PORT MISTAKE
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { MAX_KEYS = 4096, TEXT = 32, CHECKPOINT_US = 100000 };

struct record {
  char key[TEXT], value[TEXT];
};

/* `applied` counts the records of the log that the table contains. */
static struct table {
  long applied;
  struct record records[MAX_KEYS];
} table, cache;

static pthread_mutex_t log_lock = PTHREAD_MUTEX_INITIALIZER, table_lock = PTHREAD_MUTEX_INITIALIZER;
static int log_file;
static const char *mistake;
static _Thread_local struct timespec last_use; /* Stands for a metric. */

static void require(int holds) {
  if (!holds) exit(1);
}

static struct record *find(struct table *in, const char *key) {
  struct record *record = in->records;
  while (*record->key && strcmp(record->key, key)) require(++record < in->records + MAX_KEYS);
  strcpy(record->key, key);
  return record;
}

static struct record get(const char *key) {
  pthread_mutex_lock(&table_lock);
  struct record cached = *find(&cache, key), stored = *find(&table, key);
  pthread_mutex_unlock(&table_lock);
  if (*cached.value) return cached;
  clock_gettime(CLOCK_REALTIME, &last_use);
  pthread_mutex_lock(&table_lock);
  int is_current = !*find(&cache, key)->value && !strcmp(stored.value, find(&table, key)->value);
  /* stale-fill: a write may have come since the value was taken. */
  if (is_current || !strcmp(mistake, "stale-fill")) *find(&cache, key) = stored;
  pthread_mutex_unlock(&table_lock);
  return stored;
}

static void apply(struct record record) {
  pthread_mutex_lock(&table_lock);
  long index = table.applied + 1;
  *find(&cache, record.key) = record;
  /* early-index: a checkpoint may now claim a record that only the cache has. */
  if (!strcmp(mistake, "early-index")) table.applied = index;
  pthread_mutex_unlock(&table_lock);
  clock_gettime(CLOCK_REALTIME, &last_use);
  pthread_mutex_lock(&table_lock);
  *find(&table, record.key) = record;
  *find(&cache, record.key)->value = 0;
  table.applied = index;
  pthread_mutex_unlock(&table_lock);
}

/* The caller has the lock of the log. */
static void append(struct record record) {
  require(pwrite(log_file, &record, sizeof record, table.applied * sizeof record) == sizeof record);
  require(!fdatasync(log_file));
  apply(record);
}

static void put(struct record record) {
  pthread_mutex_lock(&log_lock);
  append(record);
  pthread_mutex_unlock(&log_lock);
}

static int compare_and_set(struct record record, const char *expected) {
  int is_split = !strcmp(mistake, "split-cas");
  pthread_mutex_lock(&log_lock);
  int holds = !strcmp(get(record.key).value, strcmp(expected, "null") ? expected : "");
  if (holds && !is_split) append(record);
  pthread_mutex_unlock(&log_lock);
  /* split-cas: another write may come before put has the lock again. */
  if (holds && is_split) put(record);
  return holds;
}

static void *write_checkpoints(void *unused) {
  for (long saved = 0;;) {
    usleep(CHECKPOINT_US);
    pthread_mutex_lock(&table_lock);
    struct table copy = table;
    pthread_mutex_unlock(&table_lock);
    if (copy.applied == saved) continue;
    int file = open("checkpoint.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    long size = (char *)find(&copy, "") - (char *)&copy;
    require(write(file, &copy, size) == size && !fsync(file) && !close(file));
    require(!rename("checkpoint.new", "checkpoint"));
    saved = copy.applied;
  }
  return unused;
}

static void recover(void) {
  int checkpoint = open("checkpoint", O_RDONLY);
  require(checkpoint < 0 || read(checkpoint, &table, sizeof table) > 0);
  log_file = open("log", O_RDWR | O_CREAT, 0600);
  require(!fsync(log_file) && !fsync(open(".", O_RDONLY)));
  struct record record;
  while (pread(log_file, &record, sizeof record, table.applied * sizeof record) == sizeof record) apply(record);
}

/* GET /KEY, PUT /KEY/VALUE and POST /KEY/EXPECTED/VALUE */
static void *serve(void *argument) {
  int peer = (long)argument;
  FILE *requests = fdopen(peer, "r");
  for (char line[256], header[256], answer[256]; fgets(line, sizeof line, requests);) {
    while (fgets(header, sizeof header, requests) && *header != '\r') continue;
    if (feof(requests) || ferror(requests)) break;
    struct record record = {0};
    char expected[TEXT];
    int status = 200;
    if (sscanf(line, "PUT /%31[^/]/%31s", record.key, record.value) == 2) put(record);
    else if (sscanf(line, "POST /%31[^/]/%31[^/]/%31s", record.key, expected, record.value) == 3)
      status = compare_and_set(record, expected) ? 200 : 409;
    else if (sscanf(line, "GET /%31s", record.key) == 1) record = get(record.key);
    const char *body = *record.value ? record.value : "null";
    int size = sprintf(answer, "HTTP/1.1 %d \r\ncontent-length: %zu\r\n\r\n%s", status, strlen(body), body);
    send(peer, answer, size, MSG_NOSIGNAL);
  }
  fclose(requests);
  return NULL;
}

int main(int count, char **words) {
  require(count == 4);
  mistake = words[3];
  recover();
  int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
  struct sockaddr_in address = {AF_INET, htons(atoi(words[2])), {inet_addr(words[1])}, {0}};
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  require(!bind(listener, (struct sockaddr *)&address, sizeof address) && !listen(listener, 128));
  pthread_t thread;
  pthread_create(&thread, NULL, write_checkpoints, NULL);
  for (;;) {
    long peer = accept(listener, NULL, NULL);
    if (peer >= 0 && !pthread_create(&thread, NULL, serve, (void *)peer)) pthread_detach(thread);
  }
}
