// A packet relay between new network namespaces, which adds delay and limits bandwidth without netem.
//
//   relay COUNT
//
// Host 0 is the caller's namespace, and host N has the address 10.88.0.(100 + N). The relay prints
// one line with a descriptor of each namespace. Each line of input, "ROUND_TRIP_MS MBIT_PER_SECOND",
// then shapes all links except those of host 0. A bandwidth of 0 drops every packet.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { HOSTS_MAX = 8, FIRST_ADDRESS = 100, MTU = 9000, QUEUE_MS = 100, READS_MAX = 64 };

typedef struct Packet {
  struct Packet *next;
  double dueMs;
  int size;
  unsigned char bytes[];
} Packet;

typedef struct {
  double busyUntilMs;
  Packet *first, *last;
} Link;

static Link links[HOSTS_MAX][HOSTS_MAX];
static struct pollfd polled[HOSTS_MAX + 1];
static int hosts;
static double roundTripMs = 0, megabits = 1e6;

static double nowMs(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static void addHost(int host) {
  struct ifreq request = {.ifr_name = "wire", .ifr_flags = IFF_TUN | IFF_NO_PI};
  char command[300];
  snprintf(command, sizeof command,
           "ip link set lo up && ip link set wire mtu %d txqueuelen 5000 up && "
           "ip addr add 10.88.0.%d/24 dev wire", MTU, FIRST_ADDRESS + host);
  if (host > 0 && unshare(CLONE_NEWNET) != 0) exit(1);
  polled[host] = (struct pollfd){open("/dev/net/tun", O_RDWR | O_NONBLOCK), POLLIN};
  if (ioctl(polled[host].fd, TUNSETIFF, &request) != 0 || system(command) != 0) exit(1);
  printf("%d ", open("/proc/self/ns/net", O_RDONLY));
}

static void enqueue(int from, const unsigned char *bytes, int size) {
  int to = bytes[19] - FIRST_ADDRESS;
  if (bytes[0] >> 4 != 4 || to < 0 || to >= hosts) return;
  Link *link = &links[from][to];
  double dueMs = nowMs();
  if (from != 0 && to != 0) {
    if (megabits == 0 || link->busyUntilMs > dueMs + QUEUE_MS) return;
    if (link->busyUntilMs < dueMs) link->busyUntilMs = dueMs;
    link->busyUntilMs += size * 0.008 / megabits;
    dueMs = link->busyUntilMs + roundTripMs / 2;
  }
  Packet *packet = malloc(sizeof *packet + size);
  *packet = (Packet){NULL, dueMs, size};
  memcpy(packet->bytes, bytes, size);
  *(link->first ? &link->last->next : &link->first) = packet;
  link->last = packet;
}

// Delivers the packets that are due. Returns the time until the next one is.
static double deliver(void) {
  double now = nowMs(), waitMs = 900;
  for (int from = 0; from < hosts; from++) {
    for (int to = 0; to < hosts; to++) {
      Link *link = &links[from][to];
      for (Packet *packet; (packet = link->first) && packet->dueMs <= now; free(packet)) {
        if (write(polled[to].fd, packet->bytes, packet->size) < 0) perror("relay");
        link->first = packet->next;
      }
      if (link->first && link->first->dueMs - now < waitMs) waitMs = link->first->dueMs - now;
    }
  }
  return waitMs;
}

int main(int argc, char **argv) {
  unsigned char bytes[MTU];
  char line[100];
  hosts = argc == 2 ? atoi(argv[1]) + 1 : 0;
  if (hosts < 2 || hosts > HOSTS_MAX) return 2;
  for (int host = 0; host < hosts; host++) addHost(host);
  puts("");
  fflush(stdout);
  setbuf(stdin, NULL);
  polled[hosts] = (struct pollfd){STDIN_FILENO, POLLIN};
  for (;;) {
    ppoll(polled, hosts + 1, &(struct timespec){0, deliver() * 1e6}, NULL);
    if (polled[hosts].revents) {
      if (!fgets(line, sizeof line, stdin)) return 0;
      sscanf(line, "%lf %lf", &roundTripMs, &megabits);
    }
    for (int from = 0; from < hosts; from++) {
      for (int reads = 0; polled[from].revents && reads < READS_MAX; reads++) {
        int size = read(polled[from].fd, bytes, sizeof bytes);
        if (size <= 0) break;
        enqueue(from, bytes, size);
      }
    }
  }
}
