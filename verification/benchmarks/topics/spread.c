// The load of many_topics.py: one publisher goes round many topics, and each subscriber reads them all.
// It is written in C because it shares the processors with the broker, and needs no warm-up.
//
//   spread -p PORT [-x mqtt|nats|redis] [-t TOPICS] [-s SUBSCRIBERS] [-q] [-k] [-r] [-n] [-z] [-c]
//
// -t 0 takes a new topic for each message, -q selects QoS 1, -r retains, and -n subscribes to each
// name instead of one pattern. -z sends random bytes instead of JSON, and -c gives each topic a
// connection of its own, at QoS 0. With -k, MQTT sessions are persistent. The broker listens on
// 127.0.0.1, and has no retained messages or sessions.
//
// Each line of input starts a turn of that many seconds; the first turn also reaches every topic.
// After a turn, the program prints its deliveries and seconds. It exits with 1 unless the count and
// the checksum of each subscriber's messages equal the publisher's.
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

enum { MQTT = 'm', NATS = 'n', REDIS = 'r' };
enum { WINDOW = 500, BUFFER_BYTES = 1 << 18, NAME_BYTES = 20, PAYLOAD_BYTES = 256, TIMEOUT_SECONDS = 20 };

// A payload ends with its number in this many digits and a brace.
enum { DIGITS = 8 };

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
static char prefix[] = PREFIX "/", payload[PAYLOAD_BYTES + 1];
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

static void count_message(Tally *tally, const uint8_t *brace) {
  uint64_t number;
  memcpy(&number, brace - DIGITS, DIGITS);
  tally->checksum += number;
  tally->messages++;
}

static int open_connection(int number) {
  int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  struct timeval timeout = {.tv_sec = TIMEOUT_SECONDS};
  check(connect(fd, (struct sockaddr *)&to, sizeof to) == 0, "a connection was refused");
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  if (protocol == MQTT) {
    // CONNECT of MQTT 3.1.1, without a keep-alive
    dprintf(fd, "\x10\x13%c\4MQTT\4%c%c%c%c\7c%06d", 0, keep ? 0 : 2, 0, 0, 0, number);
    expect_mqtt(fd, 4, 0);
  } else if (protocol == NATS) {
    skip_lines(fd, 1);
    dprintf(fd, "CONNECT {\"verbose\":false}\r\n");
  }
  return fd;
}

static void subscribe(int fd, int topic) {
  char name[64];
  int length = by_name ? sprintf(name, "%s%09d", prefix, topic)
                       : sprintf(name, "%s%c", prefix, protocol == MQTT ? '#' : '*');
  if (protocol == MQTT) {
    dprintf(fd, "\x82%c%c\1%c%c%s%c", length + 5, 0, 0, length, name, qos);
    expect_mqtt(fd, 5, qos);
  } else if (protocol == NATS) {
    dprintf(fd, "SUB %s %d\r\nPING\r\n", name, topic + 1);
    skip_lines(fd, 1);
  } else {
    dprintf(fd, "*2\r\n%s\r\n$%d\r\n%s\r\n", by_name ? "$9\r\nSUBSCRIBE" : "$10\r\nPSUBSCRIBE", length, name);
    skip_lines(fd, 6);
  }
}

static uint8_t *append_publish(uint8_t *to) {
  long number = sent.messages;
  if (protocol == MQTT) {
    int rest = 2 + NAME_BYTES + 2 * qos + PAYLOAD_BYTES;
    uint8_t header[] = {0x30 | qos << 1 | retain, (rest & 127) | 128, rest >> 7, 0, NAME_BYTES};
    to = (uint8_t *)memcpy(to, header, sizeof header) + sizeof header;
  } else {
    to = append(to, protocol == NATS ? "PUB " : "*3\r\n$7\r\nPUBLISH\r\n$20\r\n");
  }
  to = (uint8_t *)memcpy(to, prefix, sizeof PREFIX) + NAME_BYTES;
  digits_before(to, NAME_BYTES - sizeof PREFIX, topics ? number % topics : number);
  if (protocol != MQTT) {
    to = append(to, protocol == NATS ? " 256\r\n" : "\r\n$256\r\n");
  } else if (qos) {
    int id = number % 65535 + 1;
    *to++ = id >> 8;
    *to++ = id;
  }
  memcpy(to, payload, PAYLOAD_BYTES);
  digits_before(to + strlen("{\"level\":1") + DIGITS, DIGITS, number * 2654435761u);
  if (random_bytes) memcpy(to, noise + number * 257 % (sizeof noise - PAYLOAD_BYTES), PAYLOAD_BYTES - 1);
  to += PAYLOAD_BYTES;
  digits_before(to - 1, DIGITS, number);
  count_message(&sent, to - 1);
  return protocol == MQTT ? to : append(to, "\r\n");
}

// Counts PUBLISH and PUBACK packets, acknowledges deliveries, and returns the start of the rest.
static uint8_t *parse_mqtt(int fd, Tally *tally, uint8_t *at, uint8_t *end) {
  uint8_t *to = output;
  while (end - at >= 4) {
    int length = at[1] > 127 ? 3 + ((at[1] & 127) | at[2] << 7) : 2 + at[1];
    if (end - at < length) break;
    if (at[0] >> 4 == 3) {
      count_message(tally, at + length - 1);
    } else {
      tally->messages++;
    }
    if (at[0] & 2) {
      uint8_t ack[] = {0x40, 2, at[5 + NAME_BYTES], at[6 + NAME_BYTES]};
      to = (uint8_t *)memcpy(to, ack, sizeof ack) + sizeof ack;
    }
    at += length;
  }
  send_output(fd, to);
  return at;
}

// Only a payload has a brace. The rest includes the digits that may precede the next brace.
static uint8_t *parse_text(Tally *tally, uint8_t *at, uint8_t *end) {
  for (uint8_t *brace; (brace = memchr(at, '}', end - at)); at = brace + 1) count_message(tally, brace);
  return end - at > DIGITS ? end - DIGITS : at;
}

static void receive(int fd, Input *in) {
  ssize_t length = read(fd, in->bytes + in->used, BUFFER_BYTES - in->used);
  check(length > 0, "a connection was closed");
  uint8_t *end = in->bytes + in->used + length;
  uint8_t *rest = protocol == MQTT ? parse_mqtt(fd, &in->tally, in->bytes, end)
                                   : parse_text(&in->tally, in->bytes, end);
  in->used = end - rest;
  memmove(in->bytes, rest, in->used);
}

static void take_turn(double seconds) {
  long before = sent.messages, slowest = before;
  double began = now();
  for (int sending; (sending = now() < began + seconds || sent.messages < topics) || slowest < sent.messages;) {
    uint8_t *to = output;
    while (sending && sent.messages - slowest < WINDOW) {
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
    do noise[i] = rand(); while (noise[i] == '}');
  }
}

static void open_publishers(void) {
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  publishers = calloc(topics, sizeof *publishers);
  for (int i = 0; i < topics; i++) publishers[i] = open_connection(subscribers + 1 + i);
}

int main(int count, char **arguments) {
  for (int option; (option = getopt(count, arguments, "p:x:t:s:qkrnzc")) > 0;) {
    switch (option) {
      case 'p': port = atoi(optarg); break;
      case 'x': protocol = optarg[0]; break;
      case 't': topics = atoi(optarg); break;
      case 's': subscribers = atoi(optarg); break;
      case 'q': qos = 1; break;
      case 'k': keep = 1; break;
      case 'r': retain = 1; break;
      case 'n': by_name = 1; break;
      case 'z': random_bytes = 1; break;
      case 'c': apart = 1; break;
      default: return 2;
    }
  }
  if (!port || subscribers < 1 || topics < (by_name || apart) || (apart && qos) ||
      (protocol != MQTT && (qos || retain))) {
    fprintf(stderr, "invalid options; see the top of spread.c\n");
    return 2;
  }
  signal(SIGPIPE, SIG_IGN);
  if (protocol == NATS) prefix[strlen(PREFIX)] = '.';
  sprintf(payload, "%-239s\"time\":100000000}",
          "{\"level\":100000000,\"site\":\"plant-7/hall-b\",\"status\":\"ok\",\"firmware\":\"2.4.1\",");
  sockets = calloc(subscribers + 1, sizeof *sockets);
  inputs = calloc(subscribers + 1, sizeof *inputs);
  for (int i = 0; i <= subscribers; i++) {
    sockets[i] = (struct pollfd){.fd = open_connection(i), .events = POLLIN};
    for (int topic = 0; i > 0 && topic < (by_name ? topics : 1); topic++) subscribe(sockets[i].fd, topic);
  }
  if (random_bytes) fill_noise();
  if (apart) open_publishers();
  for (double seconds; scanf("%lf", &seconds) == 1;) take_turn(seconds);
}
