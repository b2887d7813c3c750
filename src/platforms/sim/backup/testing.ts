/** Servers on separate machines that use one bucket, for tests of whose backup a restore takes. */
import { assert } from '../../../common/base/assert.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Web } from '../../../common/platform/web.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import { pathIn } from '../../../database/persistence/rdb-file.ts';
import type { Server } from '../../../server/server.ts';
import { recordChoice } from '../../../server/services/backup/history/choice.ts';
import { openStore } from '../../../server/services/backup/stores.ts';
import { start } from '../../../server/startup.ts';
import type { Answer } from '../answer.ts';
import { SimBucket } from '../bucket.ts';
import type { Machine } from '../machine.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { putFile } from '../testing.ts';
import { World } from '../world.ts';

const common =
  '--bind 0.0.0.0 --protected-mode no --save  --repl-diskless-sync-delay 0 ' +
  '--backup-s3-endpoint http://127.0.0.1:1 --backup-s3-access-key k --backup-s3-secret-key s';
const waitUsMax = 600_000_000;

export const backingUp = '--backup-to s3://bucket --backup-name shop --backup-changes-every 1';
/** The manual's directives for a server that replaces itself. */
export const recipe = `${backingUp} --restore-from s3://bucket --restore-if-empty yes`;

export class Site {
  readonly world: World;
  readonly bucket: SimBucket;
  readonly clients: Platform;
  #count = 0;

  constructor(seed = 1) {
    this.world = new World(seed);
    this.bucket = new SimBucket(seed);
    this.bucket.keysOnPage = 1000;
    this.clients = this.world.addMachine('clients').boot();
  }

  /** Starts a server on a new machine, with a copy of the directory of `original` if given. */
  start(args: string, original?: SiteServer): SiteServer {
    return this.add(args).start((platform) => original?.copyTo(platform));
  }

  add(args: string): SiteServer {
    return new SiteServer(this, this.world.addMachine(`host${++this.#count}`), args);
  }

  /** Does what `starling-backup choose` does. */
  choose(id: string): void {
    const platform = { ...this.clients, web: this.bucket.web(this.clients.clock) };
    const where = { store: openStore(platform, 's3://bucket', {}), directory: 'shop' };
    let result: unknown;
    recordChoice(where, { id, shard: undefined }, (others) => {
      result = others;
    });
    this.world.runUntil(() => result !== undefined, waitUsMax);
    assert(Array.isArray(result), 'site: the choice is stored');
  }

  /** Returns the reply of a server that has restored `from`, or its reason for exiting. */
  restored(from: string, ...words: RequestWord[]): Answer | undefined {
    const server = this.start(`--restore-from s3://bucket/${from}`);
    const answer = server.machine.isRunning ? server.ask(...words) : server.refusal;
    server.machine.stop();
    return answer;
  }

  live(seconds: number): void {
    this.world.advance(1000 * seconds);
  }
}

export class SiteServer {
  readonly machine: Machine;
  args: string;
  /** True while this machine cannot reach the bucket. */
  isPartitioned = false;
  readonly #site: Site;
  #isStarted = false;
  #server: Server | undefined;
  #client: PipelinedClient | undefined;

  constructor(site: Site, machine: Machine, args: string) {
    this.#site = site;
    this.machine = machine;
    this.args = args;
  }

  /** Returns once the server has loaded its data, or has exited. */
  start(prepare?: (platform: Platform) => void): this {
    this.launch(prepare);
    this.machine.world.runUntil(() => this.isUp || !this.machine.isRunning, waitUsMax);
    return this;
  }

  get isUp(): boolean {
    return this.#isStarted && this.machine.isRunning;
  }

  launch(prepare?: (platform: Platform) => void): this {
    const booted = this.machine.boot();
    const web = this.#site.bucket.web(booted.clock);
    const request: Web['request'] = (sent, done) => {
      if (!this.isPartitioned) web.request(sent, done);
      else booted.clock.after(1, () => done(failure('ECONNREFUSED')));
    };
    const platform = { ...booted, web: { ...web, request } };
    this.#isStarted = false;
    prepare?.(platform);
    this.#client = undefined;
    start({
      platform,
      args: `${common} ${this.args}`.split(' '),
      reportError: (text) => platform.log.write(text),
      started: (server) => {
        this.#server = server;
        this.#isStarted = true;
      },
    });
    return this;
  }

  shutDown(): void {
    this.machine.signal('SIGTERM');
    this.machine.world.runUntil(() => !this.machine.isRunning, waitUsMax);
  }

  ask(...words: RequestWord[]): Answer | undefined {
    const { clients, world } = this.#site;
    assert(this.machine.isRunning, 'site: the server runs');
    const client = this.#client ?? PipelinedClient.open(clients, this.machine.address);
    this.#client = client;
    world.runUntil(() => client.connection !== undefined, waitUsMax);
    client.send(words);
    world.runUntil(() => client.replies.length > 0, waitUsMax);
    return client.replies.shift();
  }

  info(field: string): string | undefined {
    return new RegExp(`^${field}:(.*)\r`, 'm').exec(String(this.ask('INFO', 'persistence')))?.[1];
  }

  get refusal(): string {
    return /Can't restore.*/s.exec(this.machine.lines.join('\n'))?.[0] ?? '';
  }

  copyTo(platform: Platform, directory = this.#server?.directory.path ?? ''): void {
    const { disk } = this.machine;
    const names = disk.readDirectory(directory);
    assert(!(names instanceof Failure), 'site: the directory exists');
    for (const path of names.map((name) => pathIn(directory, name))) {
      if (disk.kindOf(path) === 'directory') this.copyTo(platform, path);
      else putFile(platform, path, disk.contentOf(path) ?? new Uint8Array(0));
    }
  }
}

/** Returns the IDs that the refusal of an ambiguous restore lists, oldest first. */
export function listedIds(refusal: Answer | undefined): string[] {
  return [...String(refusal).matchAll(/^ {2}([0-9a-f]{8}) {2}/gm)].map(([, id]) => id);
}
