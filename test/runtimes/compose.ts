/**
 * Runs a Compose file on the image's file system, as `docker compose up` would, and exercises the
 * result. Each container has its own network and mount namespaces.
 *
 *   compose.js ROOT DIRECTORY server|sentinel|cluster        DIRECTORY holds the volumes
 *
 * (1) `unshare` starts this script in new network, mount and PID namespaces. It acts as the Docker
 *     host there, and leaves nothing behind when it exits.
 * (2) Containers resolve each other through /etc/hosts instead of Docker's DNS server.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { untilDespiteErrors } from '../until.ts';
import { type ComposeFile, readComposeFile, type Service } from './compose-file.ts';

const [root, directory, name] = process.argv.slice(2);
const examples = join(import.meta.dirname, '../../examples/compose');
const dockerfile = readFileSync(new URL('../../Dockerfile', import.meta.url), 'utf8');
const environment = {
  ...Object.fromEntries([...dockerfile.matchAll(/^ENV (\w+)=(.*)$/gm)].map((m) => [m[1], m[2]])),
  PATH: '/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin',
  HOME: '/root',
};
const connectMs = 2000;

/**
 * A shell script that stands in for `docker run`. It waits for the network, mounts the volumes and
 * runs the command.
 */
const start = `
  read ready
  for one in proc dev; do mkdir -p "$ROOT/$one" && mount --rbind /$one "$ROOT/$one"; done
  touch "$ROOT/etc/hosts" && mount --bind "$HOSTS" "$ROOT/etc/hosts"
  for volume in $VOLUMES; do mount --bind "\${volume%:*}" "$ROOT\${volume#*:}"; done
  exec chroot "$ROOT" /bin/sh -c 'cd /data && exec "$@"' sh "$@" </dev/null`;

async function run(program: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { env: environment })).stdout.trim();
}

function ip(line: string): void {
  execFileSync('ip', line.split(' '));
}

class Containers {
  readonly #file: ComposeFile;
  readonly #hosts = join(directory, 'hosts');
  readonly #addresses: Map<string, string>;
  readonly #processes = new Map<string, ChildProcess>();
  #links = 0;

  constructor(file: ComposeFile) {
    this.#file = file;
    this.#addresses = new Map(file.services.map(({ address, name }) => [name, address]));
    ip('link set lo up');
    ip('link add name bridge type bridge');
    ip(`addr add ${file.gateway}/24 dev bridge`);
    ip('link set bridge up');
    for (const { name, ports } of file.services) {
      for (const [published, port] of ports) this.#publish(published, name, port);
    }
  }

  /** `docker compose up -d`; also waits for all jobs to finish. */
  async up(): Promise<void> {
    const healthy = new Map<string, Promise<void>>();
    const begin = async ({ name, needs }: Service): Promise<void> => {
      await Promise.all(needs.map((needed) => healthy.get(needed)));
      await this.start(name);
    };
    for (const service of this.#file.services) healthy.set(service.name, begin(service));
    await Promise.all(healthy.values());
  }

  /** Starts a container. Pass `address` to change its IP address, as Docker can do on a restart. */
  async start(name: string, address = this.#addresses.get(name)!): Promise<void> {
    this.#addresses.set(name, address);
    const lines = [...this.#addresses].map(([name, address]) => `${address} ${name}\n`);
    writeFileSync(this.#hosts, ['127.0.0.1 localhost\n', ...lines].join(''));

    const { healthCheck, isJob, volumes, words } = this.#file.services.find(
      (service) => service.name === name,
    )!;
    const directories = volumes.map(([volume, path]) => {
      mkdirSync(join(directory, volume), { recursive: true });
      return `${join(directory, volume)}:${path}`;
    });
    const child = spawn('unshare', ['--net', '--mount', 'sh', '-c', start, 'sh', ...words], {
      env: { ...environment, ROOT: root, HOSTS: this.#hosts, VOLUMES: directories.join(' ') },
      stdio: ['pipe', 'inherit', 'inherit'],
    });
    const ended = once(child, 'exit');
    this.#processes.set(name, child);
    await this.#connect(child.pid!, address);
    child.stdin.write('\n');
    if (isJob) assert.deepEqual(await ended, [0, null], name);
    if (healthCheck !== undefined) {
      await untilDespiteErrors(
        `${name} is healthy`,
        async () => (await this.exec(name, ...healthCheck)) !== '',
      );
    }
  }

  async #connect(pid: number, address: string): Promise<void> {
    const own = readlinkSync('/proc/self/ns/net');
    await untilDespiteErrors(
      'a network of its own',
      async () => readlinkSync(`/proc/${pid}/ns/net`) !== own,
    );
    const link = `link${++this.#links}`;
    ip(`link add ${link} type veth peer name eth0 netns ${pid}`);
    ip(`link set ${link} master bridge up`);
    for (const line of ['link set lo up', `addr add ${address}/24 dev eth0`, 'link set eth0 up']) {
      execFileSync('nsenter', ['-t', String(pid), '-n', 'ip', ...line.split(' ')]);
    }
  }

  /** Like Docker's userland proxy: connections appear to come from the gateway. */
  #publish(published: number, name: string, port: number): void {
    const server = createServer((client) => {
      const container = connect(port, this.#addresses.get(name));
      client.pipe(container).pipe(client);
      client.on('error', () => container.destroy());
      container.on('error', () => client.destroy());
    });
    server.listen(published, '127.0.0.1');
  }

  /** Sends a command from the containers' network. */
  async call(name: string, port: number, ...words: readonly string[]): Promise<unknown> {
    const options = { host: this.#addresses.get(name)!, port, retryStrategy: null };
    const client = new Redis({ ...options, connectTimeout: connectMs });
    client.on('error', () => {});
    try {
      return await client.call(words[0], words.slice(1));
    } finally {
      client.disconnect();
    }
  }

  /** `docker compose exec` */
  exec(name: string, ...words: readonly string[]): Promise<string> {
    const pid = String(this.#processes.get(name)?.pid);
    return run('nsenter', '-t', pid, '-n', '-m', 'chroot', root, ...words);
  }

  /** `docker compose kill` */
  async kill(name: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const child = this.#processes.get(name)!;
    const ended = once(child, 'exit');
    child.kill(signal);
    await ended;
  }
}

/** Runs the image's redis-cli in the host's network. */
const cliOfHost = (...args: readonly string[]): Promise<string> =>
  run('chroot', root, 'redis-cli', ...args);

async function useServer(containers: Containers): Promise<void> {
  assert.equal(await cliOfHost('set', 'greeting', 'hello'), 'OK');
  await containers.kill('redis', 'SIGTERM');
  await containers.start('redis');
  assert.equal(await cliOfHost('get', 'greeting'), 'hello');
}

async function useSentinels(containers: Containers): Promise<void> {
  const sentinels = ['sentinel1', 'sentinel2', 'sentinel3'];
  const ask = (sentinel: string, what: string): Promise<unknown> =>
    containers.call(sentinel, 26379, 'sentinel', what, 'mymaster');
  const call = (server: string, ...words: readonly string[]): Promise<unknown> =>
    containers.call(server, 6379, ...words);
  const knowsAll = /num-slaves,2,.*num-other-sentinels,2,/;
  for (const one of sentinels) {
    await untilDespiteErrors('Sentinels know all', async () =>
      knowsAll.test(String(await ask(one, 'master'))),
    );
  }
  assert.deepEqual(await ask('sentinel1', 'get-master-addr-by-name'), ['redis1', '6379']);
  await call('redis1', 'set', 'greeting', 'hello');
  for (const replica of ['redis2', 'redis3']) {
    await untilDespiteErrors(
      replica,
      async () => (await call(replica, 'get', 'greeting')) === 'hello',
    );
  }

  await containers.kill('redis1');
  let primary = 'redis1';
  await untilDespiteErrors('a new primary', async () => {
    primary = String(await ask('sentinel1', 'get-master-addr-by-name')).replace(',6379', '');
    return primary !== 'redis1' && String(await call(primary, 'role')).startsWith('master');
  });
  assert.equal(await call(primary, 'get', 'greeting'), 'hello');
  await call(primary, 'set', 'greeting', 'again');

  await containers.start('redis1', '172.18.0.200');
  await untilDespiteErrors('the old primary as a replica', async () => {
    return (await call('redis1', 'get', 'greeting')) === 'again';
  });
}

/** Clients inside and outside the network must be redirected to addresses they can reach. */
async function useCluster(containers: Containers): Promise<void> {
  const keys = Array.from({ length: 20 }, (_, i) => `key:${i}`);
  const onAll = (command: string, ...where: readonly string[]): readonly string[] => {
    const lines = keys.map((key) => command.replace('KEY', key)).join('\n');
    return ['sh', '-c', 'echo "$0" | redis-cli -c "$@"', lines, ...where];
  };
  const inside = await containers.exec('node4', ...onAll('set KEY hello', '-h', 'node1'));
  assert.equal(inside.match(/^OK$/gm)?.length, keys.length, inside);
  assert.deepEqual(addressesIn(inside), [
    '172.30.0.11:6379',
    '172.30.0.12:6379',
    '172.30.0.13:6379',
  ]);
  const outside = await run('chroot', root, ...onAll('get KEY', '-p', '7001'));
  assert.equal(outside.match(/^hello$/gm)?.length, keys.length, outside);
  assert.deepEqual(addressesIn(outside), ['127.0.0.1:7001', '127.0.0.1:7002', '127.0.0.1:7003']);
}

function addressesIn(redirections: string): readonly string[] {
  return [...new Set(redirections.match(/(?<=located at ).*$/gm))].sort();
}

const uses: Readonly<Record<string, (containers: Containers) => Promise<void>>> = {
  server: useServer,
  sentinel: useSentinels,
  cluster: useCluster,
};

const containers = new Containers(readComposeFile(join(examples, `${name}.yaml`)));
await containers.up();
await uses[name](containers);
process.exit();
