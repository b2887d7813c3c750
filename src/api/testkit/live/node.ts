/**
 * An in-process node (server or Sentinel) and the faults that a test can inject into it.
 *
 * (1) A test can spread the node object into the options of a Redis client. The object's own
 *     properties are therefore limited to those that the client's constructor reads. Everything
 *     else is on the prototype.
 * (2) The node's port, files and network faults survive a kill and apply to its next start.
 * (3) Kills, restarts and the final close run in the order in which they were called.
 */

import {
  connectorFor,
  type OpenSocket,
  socketOptionsFor,
} from '../../../host/in-process/client-options.ts';
import { checkOptions } from '../../../host/options/check.ts';
import { onFreePorts } from '../../../host/ports.ts';
import { held } from '../../../platforms/node/held.ts';
import { holdPort } from '../../../platforms/node/network/port-hold.ts';
import type { Runtime } from '../../../server/runtime.ts';
import type { ResettableNode } from '../groups/group-reset.ts';
import type { Fault, Member } from '../groups/members.ts';
import type { RestartOptions, RestOptions, RunningNode } from '../index.ts';
import { addMethodHints } from '../method-hints.ts';
import { restartOptions } from '../option-tables.ts';
import { delayMs, type WorldClock } from '../test-clock.ts';
import { ConsoleLink } from './console-link.ts';
import type { GuestDisk } from './guest-disk.ts';
import { end, type NodeEnvironment, type NodeRun, turn } from './launch.ts';
import { RestEndpoint, throwRestDisabled } from './rest-endpoint.ts';
import type { NetworkHost } from './wires.ts';
import type { World } from './world.ts';

/** The node behind each `Connector` class and socket opener that a node in memory has returned. */
export const nodesInMemory = new WeakMap<object, LiveNode>();

const faultsMax = 1000;
const wildcards = new Map([
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
]);

/**
 * The files that a node restarts with: all of its files ('whole'), only its configuration ('new'),
 * or the files that it had at its first start ('original').
 */
export type Disk = 'whole' | 'new' | 'original';

/** The reason why a node stops. */
export type End = 'kill' | 'restart' | 'close';

export abstract class LiveNode<Node extends Runtime = Runtime>
  implements RunningNode, Member<Node>, ResettableNode
{
  readonly host: string;
  readonly port: number;
  readonly close: () => Promise<void>;
  readonly #world: World;
  readonly #faults: Fault[] = [];
  #nodeRun: NodeRun<Node>;
  /** The most recently queued kill, restart or close. The next one waits for it; see (3). */
  #change: Promise<void> = Promise.resolve();
  #isClosed = false;
  /** Releases the port, which is reserved while the node is killed. */
  #freePort: (() => void) | undefined;
  #console: ConsoleLink | undefined;
  #rest: RestEndpoint | undefined;

  constructor(world: World, nodeRun: NodeRun<Node>) {
    const { address } = nodeRun.guest;
    const host = world.memory?.host ?? address?.host ?? '';
    this.host = wildcards.get(host) ?? host;
    this.port = address?.port ?? 0;
    this.#world = world;
    this.#nodeRun = nodeRun;
    this.#begun();
    this.close = () => this.#close();
  }

  /** Starts the node again on the same port. */
  protected abstract begin(environment: NodeEnvironment, disk: Disk): Promise<NodeRun<Node>>;

  /** Called before the node stops, to write the files that its next start should find. */
  protected abstract leave(nodeRun: NodeRun<Node>, end: End): Promise<void>;

  /** If the node had to save its data on close and the save failed, returns the reason. */
  protected lost(_life: NodeRun<Node>): string | undefined {
    return undefined;
  }

  /** Called after the node has stopped completely. */
  protected abstract over(nodeRun: NodeRun<Node>): void;

  /**
   * The running server or Sentinel, or the last one that ran if the node is stopped. Not part of
   * the public API.
   */
  get server(): Node {
    return this.#nodeRun.node;
  }

  get world(): World {
    return this.#world;
  }

  get place(): NetworkHost {
    return this.#nodeRun.guest.place;
  }

  get clock(): WorldClock {
    return this.#world.clock;
  }

  get faults(): readonly Fault[] {
    return this.#faults;
  }

  get disk(): GuestDisk {
    return this.#nodeRun.guest.disk;
  }

  protected get scratch(): NodeEnvironment['scratch'] {
    return this.#nodeRun.guest.scratch;
  }

  get isRunning(): boolean {
    return !this.#nodeRun.guest.isOver;
  }

  get isStarted(): boolean {
    return this.isRunning;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isAwake(): boolean {
    return this.isRunning && !this.place.isPaused;
  }

  get activeFaults(): readonly string[] {
    const { cutFrom, delayMs, isPaused } = this.place;
    return [
      ...(isPaused ? ['paused'] : []),
      ...(cutFrom.size > 0
        ? [`cut off from ${cutFrom.size} ${cutFrom.size === 1 ? 'peer' : 'peers'}`]
        : []),
      ...(delayMs > 0 ? [`delayed by ${delayMs} ms`] : []),
    ];
  }

  get nowMs(): number {
    const { time } = this.#world;
    return time.nowMs() + time.skippedMs;
  }

  isCutFrom(other: Member | 'clients'): boolean {
    return this.place.cutFrom.has(other === 'clients' ? other : (other as LiveNode).place);
  }

  /** All in-process nodes share one host address, so the port identifies a node. */
  isAt(_host: string, port: number): boolean {
    return port === this.port;
  }

  get url(): string {
    const host = this.host.includes(':') ? `[${this.host}]` : this.host;
    const { password } = this;
    const login = password === undefined ? '' : `:${encodeURIComponent(password)}@`;
    return `redis://${login}${host}:${this.port}`;
  }

  get password(): string | undefined {
    return this.server.config.text('requirepass') || undefined;
  }

  get ioredis(): RunningNode['ioredis'] {
    const { host, password, port } = this;
    const address = password === undefined ? { host, port } : { host, port, password };
    const open = this.#openInMemory;
    return { ...address, ...(open && { Connector: this.#register(connectorFor(open)) }) };
  }

  get nodeRedis(): RunningNode['nodeRedis'] {
    const open = this.#openInMemory;
    // The handshake for maintenance notifications would look up the host name.
    const inMemory = open && { socket: socketOptionsFor(open), maintNotifications: 'disabled' };
    return { url: this.url, ...inMemory };
  }

  get #openInMemory(): OpenSocket<unknown> | undefined {
    const { memory } = this.#world;
    return (
      memory && this.#register<OpenSocket<unknown>>((_, start) => memory.socketTo(this.port, start))
    );
  }

  #register<Option extends object>(option: Option): Option {
    nodesInMemory.set(option, this);
    return option;
  }

  get rest(): RestOptions {
    return this.#rest?.options ?? throwRestDisabled();
  }

  // Life cycle.

  kill(): Promise<void> {
    return this.#next(async () => {
      this.note('killed');
      if (this.isRunning) await this.leave(this.#nodeRun, 'kill');
      await this.#stop();
    });
  }

  powerOff(): Promise<void> {
    return this.#next(() => this.#stop());
  }

  async #stop(): Promise<void> {
    this.place.isDown = !this.#isClosed;
    await this.#end();
    // Reserve the port, or the operating system could assign it to an outgoing connection.
    if (this.#isClosed || this.#world.memory !== undefined) return;
    this.#freePort ??= holdPort(this.host, this.port);
  }

  async restart(options: RestartOptions = {}): Promise<void> {
    checkOptions(restartOptions, options);
    const { disk = true } = options;
    return this.#next(async () => {
      if (this.#isClosed) throw new Error('restart: the server is closed');
      this.place.resume();
      if (this.isRunning) await this.leave(this.#nodeRun, 'restart');
      await this.#end();
      await this.#start(disk ? 'whole' : 'new');
      this.note(disk ? 'restarted' : 'restarted with an empty disk');
    });
  }

  reinstall(): Promise<void> {
    return this.#next(() => {
      this.scratch?.empty([]);
      return this.#start('original');
    });
  }

  async #start(disk: Disk): Promise<void> {
    const { place, scratch } = this;
    this.#world.wires.up(place);
    this.#giveUpPort();
    this.#nodeRun = await this.begin({ world: this.#world, port: this.port, place, scratch }, disk);
    this.#begun();
    await this.#console?.open(this.server);
    await this.#rest?.open(this.server);
  }

  #begun(): void {
    const { guest, node } = this.#nodeRun;
    guest.keepsScratch = true;
    this.#world.nodes.add(node);
  }

  #giveUpPort(): void {
    this.#freePort?.();
    this.#freePort = undefined;
  }

  async #end(): Promise<void> {
    const nodeRun = this.#nodeRun;
    end(nodeRun);
    await nodeRun.guest.left.then(turn);
    if (this.#world.nodes.delete(nodeRun.node)) this.over(nodeRun);
  }

  #close(): Promise<void> {
    return held(this.closeInBackground());
  }

  /** Like `close`, but does not keep the process alive. Not part of the public API. */
  closeInBackground(): Promise<void> {
    return this.#enqueue(async () => {
      this.place.resume();
      const wasRunning = this.isRunning;
      if (wasRunning) await this.leave(this.#nodeRun, 'close');
      this.#isClosed = true;
      this.#giveUpPort();
      await this.#end();
      this.#world.wires.up(this.place);
      this.#nodeRun.guest.scratch?.remove();
      if (this.#world.nodes.size === 0) this.#world.date.unlink();
      const lost = wasRunning ? this.lost(this.#nodeRun) : undefined;
      if (lost !== undefined) throw new Error(`the server was closed, but saving failed: ${lost}`);
    });
  }

  /** Opens the web console and prints its URL. The console is reopened after each restart. */
  async showConsole(): Promise<void> {
    await onFreePorts(1, async ([port]) => {
      const link = new ConsoleLink(port);
      await link.open(this.server);
      this.#console = link;
      process.stdout.write(`Console of ${this.host}:${this.port}: ${link.url}\n`);
    });
  }

  /**
   * Serves the REST API on the node's `http-port`, or on a free port if none is configured. The API
   * is reopened after each restart.
   */
  async serveRest(): Promise<void> {
    const { config } = this.server;
    const open = async ([port]: readonly number[]): Promise<void> => {
      const endpoint = new RestEndpoint(port, config.bool('http-tls'));
      await endpoint.open(this.server);
      this.#rest = endpoint;
    };
    const port = config.integer('http-port');
    await (port === 0 ? onFreePorts(1, open) : open([port]));
  }

  #next(change: () => Promise<void>): Promise<void> {
    return held(this.#enqueue(change));
  }

  #enqueue(change: () => Promise<void>): Promise<void> {
    const next = this.#change.then(change);
    this.#change = next.catch(() => {});
    return next;
  }

  // Faults.

  /** Adds an entry to the event log. */
  note(event: string): void {
    this.#faults.push({ atMs: this.nowMs, event });
    if (this.#faults.length > faultsMax) this.#faults.shift();
  }

  async pause(): Promise<void> {
    this.note('paused');
    this.place.pause();
  }

  async resume(): Promise<void> {
    this.note('resumed');
    this.place.resume();
  }

  async delay(duration: number | string): Promise<void> {
    const ms = delayMs(duration);
    this.note(ms === 0 ? 'delay removed' : `delayed by ${ms} ms`);
    this.place.delayMs = ms;
  }

  async clearFaults(): Promise<void> {
    // First wait for any kill or restart that the test started but did not await.
    await this.#change;
    this.place.resume();
    this.place.endDelay();
  }

  /** Empties the event log. */
  clearLog(): void {
    this.#faults.length = 0;
  }

  async dropConnections(): Promise<void> {
    this.note('client connections dropped');
    for (const wire of this.place.wires) if (wire.isOfClient) wire.destroy();
    await held(turn());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

addMethodHints(LiveNode, 'ofNodes');
