/*
 * Sends requests at a fixed rate without waiting for replies. It is written in C so that it has no
 * compiler or garbage collector, whose pauses would count against the server.
 *
 *   paced-client FILE PORT CONNECTIONS REQUESTS-PER-SECOND REQUESTS
 *
 * FILE has RESP requests, which are sent in a cycle. Replies must not be errors or pushes. For each
 * request, the output has two doubles: its monotonic send time and its latency, in milliseconds.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { inputBytesMax = 1 << 20, eventsMax = 64, graceSeconds = 60 };

typedef struct {
  int fd;
  long oldest; /* The number of the request that the next reply answers. */
  long length;
  char input[inputBytesMax];
} Link;

typedef struct {
  double sentMs, latencyMs;
} Sample;

static void require(int holds, const char *what) {
  if (holds) return;
  fprintf(stderr, "paced-client: %.200s\n", what);
  exit(1);
}

static double nowMs(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

/* Returns the end of the value that begins at `at`, or NULL if it is incomplete. */
static char *endOfValue(char *at, char *end) {
  for (long missing = 1; missing > 0; missing--) {
    char *newline = memchr(at, '\n', end - at);
    if (newline == NULL) return NULL;
    require(*at != '-', at);
    long count = atol(at + 1);
    if (strchr("*~%", *at) && count > 0) missing += *at == '%' ? 2 * count : count;
    at = newline + 1 + (strchr("$=", *at) && count >= 0 ? count + 2 : 0);
    if (at > end) return NULL;
  }
  return at;
}

static int connected(int port) {
  struct sockaddr_in to = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
  int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  require(connect(fd, (struct sockaddr *)&to, sizeof to) == 0, "cannot connect");
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

static void watch(int poll, int fd, Link *link) {
  struct epoll_event event = {EPOLLIN, {link}};
  require(epoll_ctl(poll, EPOLL_CTL_ADD, fd, &event) == 0, "cannot watch a descriptor");
}

/* Returns the number of complete replies. */
static long receive(Link *link, Sample *samples, long linkCount) {
  long replies = 0, got = read(link->fd, link->input + link->length, inputBytesMax - link->length);
  double atMs = nowMs();
  require(got > 0, "the connection was closed, or a reply is too long");
  char *at = link->input, *end = at + link->length + got;
  for (char *next; (next = endOfValue(at, end)) != NULL; at = next, replies++) {
    require(samples[link->oldest].sentMs > 0, "a reply has no request");
    samples[link->oldest].latencyMs = atMs - samples[link->oldest].sentMs;
    link->oldest += linkCount;
  }
  link->length = end - at;
  memmove(link->input, at, link->length);
  return replies;
}

int main(int count, char **args) {
  require(count == 6, "usage: paced-client FILE PORT CONNECTIONS REQUESTS-PER-SECOND REQUESTS");
  long linkCount = atol(args[3]), perSecond = atol(args[4]), total = atol(args[5]);
  int file = open(args[1], O_RDONLY), poll = epoll_create1(0);
  long bytes = lseek(file, 0, SEEK_END);
  char *first = mmap(NULL, bytes, PROT_READ, MAP_PRIVATE | MAP_POPULATE, file, 0), *at = first;
  require(first != MAP_FAILED, "cannot read the requests");
  Sample *samples = calloc(total + linkCount, sizeof(Sample));
  Link *links = calloc(linkCount, sizeof(Link));
  for (long i = 0; i < total; i++) samples[i].latencyMs = -1;
  for (long i = 0; i < linkCount; i++) {
    links[i].fd = connected(atoi(args[2]));
    links[i].oldest = i;
    watch(poll, links[i].fd, &links[i]);
  }
  /* The server's threads should not delay the client. Without privileges, they can. */
  setpriority(PRIO_PROCESS, 0, -20);
  alarm(total / perSecond + graceSeconds);
  int timer = timerfd_create(CLOCK_MONOTONIC, 0);
  struct timespec period = {0, 1000000000 / perSecond};
  timerfd_settime(timer, 0, &(struct itimerspec){period, period}, NULL);
  watch(poll, timer, NULL);

  for (long sent = 0, answered = 0; answered < total;) {
    struct epoll_event events[eventsMax];
    uint64_t due = 0;
    for (int i = epoll_wait(poll, events, eventsMax, -1) - 1; i >= 0; i--) {
      if (events[i].data.ptr != NULL) answered += receive(events[i].data.ptr, samples, linkCount);
      else require(read(timer, &due, sizeof due) > 0, "cannot read the timer");
    }
    for (; due > 0 && sent < total; due--, sent++) {
      char *next = endOfValue(at, first + bytes);
      require(next != NULL, "the last request is incomplete");
      samples[sent].sentMs = nowMs();
      require(write(links[sent % linkCount].fd, at, next - at) == next - at, "cannot send");
      at = next == first + bytes ? first : next;
    }
  }
  fwrite(samples, sizeof(Sample), total, stdout);
  return 0;
}
