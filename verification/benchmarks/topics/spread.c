// The load of many_topics.py: one publisher goes round many topics, and each subscriber reads them all.
// It is written in C because it shares the processors with the broker, and needs no warm-up.
//
//   spread -p PORT [-x mqtt|nats|jetstream|redis|events] [-t TOPICS] [-s SUBSCRIBERS]
//          [-b PAYLOAD_BYTES] [-l NAME_BYTES] [-w WATCHERS] [-q] [-k] [-r] [-n] [-z] [-c]
//
// -t 0 takes a new topic for each message, -q selects QoS 1, -r retains, and -n subscribes to each
// name instead of one pattern. -z sends random bytes instead of JSON, and -c gives each topic a
// connection of its own, at QoS 0. With -k, MQTT sessions are persistent. The broker listens on
// 127.0.0.1, and has no retained messages or sessions. With -x events, the publisher speaks MQTT,
// and the subscribers read event streams. Each watcher subscribes to one name, and reads nothing.
// -x jetstream needs -q. It creates one stream for all names, and a durable consumer for each subscriber.
//
// Each line of input starts a turn of that many seconds; the first turn also reaches every topic.
// After a turn, the program prints its deliveries and seconds. It exits with 1 unless the count and
// the checksum of each subscriber's messages equal the publisher's.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define PREFIX "fleet-west"

enum { MQTT = 'm', NATS = 'n', JETSTREAM = 'j', REDIS = 'r', EVENTS = 'e' };
enum { WINDOW = 500, BUFFER_BYTES = 1 << 20, TIMEOUT_SECONDS = 20 };
enum { MIN_NAME = 20, MAX_NAME = 200, MIN_PAYLOAD = 32, MAX_PAYLOAD = 1 << 16 };

// A payload ends with its number in this many digits, a mark that occurs nowhere else, and `"}`.
enum { DIGITS = 8, MARK = '|', FROM_MARK = 3 };

typedef struct {
  long messages;
  uint64_t checksum;
} Tally;

typedef struct {
  uint8_t bytes[BUFFER_BYTES];
  size_t used;
  Tally tally;
} Input;

static int port, protocol = MQTT, topics = 1000, subscribers = 1, qos, keep, retain, by_name, random_bytes, apart;
static int name_bytes = MIN_NAME, payload_bytes = 256, watchers, window;
static char prefix[] = PREFIX "/", payload[MAX_PAYLOAD + 1];
static uint8_t output[BUFFER_BYTES];
static uint8_t noise[1 << 20];
static int *publishers;
static Tally sent;

// The publisher has index 0, and the subscribers follow.
static struct pollfd *sockets;
static Input *inputs;

static void check(int condition, const char *fault) {
  if (!condition) {
    printf("%s after %ld messages\n", fault, sent.messages);
    exit(1);
  }
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static void send_output(int fd, const uint8_t *end) {
  check(end == output || write(fd, output, end - output) == end - output, "a write failed");
}

static uint8_t next_byte(int fd) {
  uint8_t byte;
  check(read(fd, &byte, 1) == 1, "a request got no answer");
  return byte;
}

static void expect_mqtt(int fd, int bytes, int return_code) {
  while (--bytes) next_byte(fd);
  check(next_byte(fd) == return_code, "a request was refused");
}

static void skip_lines(int fd, int lines) {
  while (lines) lines -= next_byte(fd) == '\n';
}

static void digits_before(uint8_t *end, int count, unsigned long value) {
  for (; count--; value /= 10) *--end = '0' + value % 10;
}

static uint8_t *append(uint8_t *to, const char *text) { return (uint8_t *)stpcpy((char *)to, text); }

static void count_message(Tally *tally, const uint8_t *mark) {
  uint64_t number;
  memcpy(&number, mark - DIGITS, DIGITS);
  tally->checksum += number;
  tally->messages++;
}

static int speaks_nats(void) { return protocol == NATS || protocol == JETSTREAM; }

static int open_connection(int number) {
  int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  struct timeval timeout = {.tv_sec = TIMEOUT_SECONDS};
  check(connect(fd, (struct sockaddr *)&to, sizeof to) == 0, "a connection was refused");
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  if (protocol == MQTT || (protocol == EVENTS && (number == 0 || number > subscribers))) {
    // CONNECT of MQTT 3.1.1, without a keep-alive
    dprintf(fd, "\x10\x13%c\4MQTT\4%c%c%c%c\7c%06d", 0, keep ? 0 : 2, 0, 0, 0, number);
    expect_mqtt(fd, 4, 0);
  } else if (speaks_nats()) {
    skip_lines(fd, 1);
    dprintf(fd, "CONNECT {\"verbose\":false}\r\n");
  }
  return fd;
}

// Connection 0 creates the stream, and each other one its consumer. All that it gets has its inbox.
static void join_jetstream(int fd, int number) {
  char subject[64] = "STREAM.CREATE.S", request[256] = "{\"name\":\"S\",\"subjects\":[\"" PREFIX ".*\"]}";
  if (number) {
    sprintf(subject, "CONSUMER.DURABLE.CREATE.S.c%d", number);
    sprintf(request, "{\"stream_name\":\"S\",\"config\":{\"durable_name\":\"c%d\",\"deliver_subject\":\"i%d\","
                     "\"ack_policy\":\"explicit\",\"max_ack_pending\":-1}}", number, number);
  }
  dprintf(fd, "SUB i%d 1\r\nPUB $JS.API.%s i%d %zu\r\n%s\r\n", number, subject, number, strlen(request), request);
  skip_lines(fd, 2);
}

static uint8_t *append_length(uint8_t *to, int length) {
  for (; length > 127; length >>= 7) *to++ = length | 128;
  *to++ = length;
  return to;
}

static void subscribe(int fd, int topic, int one_name) {
  char name[MAX_NAME + 1];
  int length = one_name ? sprintf(name, "%s%0*d", prefix, name_bytes - (int)sizeof PREFIX, topic)
                        : sprintf(name, "%s%c", prefix, protocol == MQTT ? '#' : '*');
  if (protocol == MQTT) {
    output[0] = 0x82;
    uint8_t *to = append_length(output + 1, length + 5);
    send_output(fd, to + sprintf((char *)to, "%c\1%c%c%s%c", 0, 0, length, name, qos));
    expect_mqtt(fd, 5, qos);
  } else if (protocol == EVENTS) {
    dprintf(fd, "GET /api/v1/events?topics=%s%%23 HTTP/1.1\r\nHost: localhost\r\n"
                "Accept: text/event-stream\r\n\r\n", prefix);
    skip_lines(fd, 1);
  } else if (protocol == NATS) {
    dprintf(fd, "SUB %s %d\r\nPING\r\n", name, topic + 1);
    skip_lines(fd, 1);
  } else {
    dprintf(fd, "*2\r\n%s\r\n$%d\r\n%s\r\n", by_name ? "$9\r\nSUBSCRIBE" : "$10\r\nPSUBSCRIBE", length, name);
    skip_lines(fd, 6);
  }
}

// What precedes and what follows the name in every publish.
static uint8_t before_name[64], after_name[32];
static size_t before_bytes;

static void prepare_publish(void) {
  uint8_t *to = before_name;
  if (speaks_nats()) {
    to = append(to, "PUB ");
    sprintf((char *)after_name, "%s %d\r\n", qos ? " i0" : "", payload_bytes);
  } else if (protocol == REDIS) {
    to += sprintf((char *)to, "*3\r\n$7\r\nPUBLISH\r\n$%d\r\n", name_bytes);
    sprintf((char *)after_name, "\r\n$%d\r\n", payload_bytes);
  } else {
    *to++ = 0x30 | qos << 1 | retain;
    to = append_length(to, 2 + name_bytes + 2 * qos + payload_bytes);
    *to++ = 0;
    *to++ = name_bytes;
  }
  before_bytes = append(to, prefix) - before_name;
  const char *fields = "\"site\":\"plant-7/hall-b\",\"status\":\"ok\",\"firmware\":\"2.4.1\",";
  int padded = payload_bytes - MIN_PAYLOAD;
  sprintf(payload, "{\"lvl\":100000000,%-*s\"\":\"00000000%c\"}", padded,
          padded >= (int)strlen(fields) ? fields : "", MARK);
}

static uint8_t *append_publish(uint8_t *to) {
  long number = sent.messages;
  int digits = name_bytes - sizeof PREFIX;
  to = (uint8_t *)memcpy(to, before_name, before_bytes) + before_bytes;
  to = (uint8_t *)memset(to, '0', digits) + digits;
  digits_before(to, MIN_NAME - sizeof PREFIX, topics ? number % topics : number);
  to = append(to, (char *)after_name);
  if (qos && protocol == MQTT) {
    int id = number % 65535 + 1;
    *to++ = id >> 8;
    *to++ = id;
  }
  memcpy(to, payload, payload_bytes);
  digits_before(to + strlen("{\"lvl\":1") + DIGITS, DIGITS, number * 2654435761u);
  if (random_bytes) memcpy(to, noise + number * 257 % (sizeof noise - payload_bytes), payload_bytes - FROM_MARK);
  to += payload_bytes;
  digits_before(to - FROM_MARK, DIGITS, number);
  count_message(&sent, to - FROM_MARK);
  return *after_name ? append(to, "\r\n") : to;
}

// Counts PUBLISH and PUBACK packets, acknowledges deliveries, and returns the start of the rest.
static uint8_t *parse_mqtt(int fd, Tally *tally, uint8_t *at, uint8_t *end) {
  uint8_t *to = output;
  while (end - at >= 4) {
    int header = 1, length = 0;
    do length |= (at[header] & 127) << 7 * (header - 1); while (at[header++] > 127);
    length += header;
    if (end - at < length) break;
    if (at[0] >> 4 == 3) {
      count_message(tally, at + length - FROM_MARK);
    } else {
      tally->messages++;
    }
    if (at[0] & 2) {
      uint8_t ack[] = {0x40, 2, at[header + 2 + name_bytes], at[header + 3 + name_bytes]};
      to = (uint8_t *)memcpy(to, ack, sizeof ack) + sizeof ack;
    }
    at += length;
  }
  send_output(fd, to);
  return at;
}

// Like parse_mqtt. A delivery's line is "MSG name 1 reply bytes", and a confirmation's "MSG i0 1 bytes".
static uint8_t *parse_jetstream(int fd, Tally *tally, uint8_t *at, uint8_t *end) {
  uint8_t *to = output;
  for (uint8_t *line_end; (line_end = memchr(at, '\n', end - at));) {
    uint8_t *next = line_end + 1, *size = *at == 'M' ? memrchr(at, ' ', line_end - at) : NULL;
    next += size ? atoi((char *)size) + 2 : 0;
    if (next > end) break;
    if (!size) {
      to = append(to, at[1] == 'I' ? "PONG\r\n" : "");
    } else if (at[4] == 'i') {
      check(!memmem(line_end, next - line_end, "error", 5), "a publish was refused");
      tally->messages++;
    } else {
      count_message(tally, next - 2 - FROM_MARK);
      uint8_t *reply = at + strlen("MSG  1") + name_bytes;
      to = append(mempcpy(append(to, "PUB"), reply, size - reply), " 0\r\n\r\n");
    }
    at = next;
  }
  send_output(fd, to);
  return at;
}

// The rest includes the digits that may precede the next mark.
static uint8_t *parse_text(Tally *tally, uint8_t *at, uint8_t *end) {
  for (uint8_t *mark; (mark = memchr(at, MARK, end - at)); at = mark + 1) count_message(tally, mark);
  return end - at > DIGITS ? end - DIGITS : at;
}

static void receive(int fd, Input *in) {
  ssize_t length = read(fd, in->bytes + in->used, BUFFER_BYTES - in->used);
  check(length > 0, "a connection was closed");
  uint8_t *end = in->bytes + in->used + length;
  uint8_t *rest = protocol == MQTT        ? parse_mqtt(fd, &in->tally, in->bytes, end)
                  : protocol == JETSTREAM ? parse_jetstream(fd, &in->tally, in->bytes, end)
                                          : parse_text(&in->tally, in->bytes, end);
  in->used = end - rest;
  memmove(in->bytes, rest, in->used);
}

static void take_turn(double seconds) {
  long before = sent.messages, slowest = before;
  double began = now();
  for (int sending; (sending = now() < began + seconds || sent.messages < topics) || slowest < sent.messages;) {
    uint8_t *to = output;
    while (sending && sent.messages - slowest < window) {
      if (apart) {
        int fd = publishers[sent.messages % topics];
        send_output(fd, append_publish(output));
      } else {
        to = append_publish(to);
      }
    }
    send_output(sockets[0].fd, to);
    check(poll(sockets, subscribers + 1, TIMEOUT_SECONDS * 1000) > 0, "messages did not arrive");
    slowest = sent.messages;
    for (int i = 0; i <= subscribers; i++) {
      if (sockets[i].revents) receive(sockets[i].fd, &inputs[i]);
      if ((i > 0 || qos) && inputs[i].tally.messages < slowest) slowest = inputs[i].tally.messages;
    }
  }
  for (int i = 1; i <= subscribers; i++) {
    Tally got = inputs[i].tally;
    check(got.messages == sent.messages && got.checksum == sent.checksum, "messages were repeated or changed");
  }
  printf("turn %ld %f\n", (sent.messages - before) * subscribers, now() - began);
  fflush(stdout);
}

static void fill_noise(void) {
  for (size_t i = 0; i < sizeof noise; i++) {
    do noise[i] = rand(); while (noise[i] == MARK);
  }
}

static void allow_open_files(void) {
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

static void open_publishers(void) {
  publishers = calloc(topics, sizeof *publishers);
  for (int i = 0; i < topics; i++) publishers[i] = open_connection(subscribers + 1 + i);
}

int main(int count, char **arguments) {
  for (int option; (option = getopt(count, arguments, "p:x:t:s:b:l:w:qkrnzc")) > 0;) {
    switch (option) {
      case 'p': port = atoi(optarg); break;
      case 'x': protocol = optarg[0]; break;
      case 't': topics = atoi(optarg); break;
      case 's': subscribers = atoi(optarg); break;
      case 'b': payload_bytes = atoi(optarg); break;
      case 'l': name_bytes = atoi(optarg); break;
      case 'w': watchers = atoi(optarg); break;
      case 'q': qos = 1; break;
      case 'k': keep = 1; break;
      case 'r': retain = 1; break;
      case 'n': by_name = 1; break;
      case 'z': random_bytes = 1; break;
      case 'c': apart = 1; break;
      default: return 2;
    }
  }
  if (!port || subscribers < 1 || topics < (by_name || apart) || (apart && (qos || watchers)) ||
      (protocol != MQTT && (qos != (protocol == JETSTREAM) || retain || watchers)) ||
      ((protocol == EVENTS || protocol == JETSTREAM) && (by_name || random_bytes)) ||
      name_bytes < MIN_NAME || name_bytes > MAX_NAME || payload_bytes < MIN_PAYLOAD || payload_bytes > MAX_PAYLOAD) {
    fprintf(stderr, "invalid options; see the top of spread.c\n");
    return 2;
  }
  signal(SIGPIPE, SIG_IGN);
  if (speaks_nats()) prefix[strlen(PREFIX)] = '.';
  prepare_publish();
  window = BUFFER_BYTES / (sizeof before_name + name_bytes + payload_bytes);
  if (window > WINDOW) window = WINDOW;
  sockets = calloc(subscribers + 1, sizeof *sockets);
  inputs = calloc(subscribers + 1, sizeof *inputs);
  for (int i = 0; i <= subscribers; i++) {
    sockets[i] = (struct pollfd){.fd = open_connection(i), .events = POLLIN};
    if (protocol == JETSTREAM) {
      join_jetstream(sockets[i].fd, i);
    } else {
      for (int topic = 0; i > 0 && topic < (by_name ? topics : 1); topic++) subscribe(sockets[i].fd, topic, by_name);
    }
  }
  if (random_bytes) fill_noise();
  allow_open_files();
  if (apart) open_publishers();
  for (int i = 0; i < watchers; i++) subscribe(open_connection(subscribers + 1 + i), i, 1);
  for (double seconds; scanf("%lf", &seconds) == 1;) take_turn(seconds);
}
