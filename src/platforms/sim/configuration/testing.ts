/** A simulated node that starts from given files and arguments, and from nothing else. */
import { assert } from '../../../common/base/assert.ts';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { start } from '../../../server/startup.ts';
import type { Answer } from '../answer.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { putFile } from '../testing.ts';
import { World } from '../world.ts';

export const mainFile = '/etc/main.conf';

const waitUs = 20_000_000;

export class ConfiguredNode {
  readonly world = new World(1);
  readonly machine = this.world.addMachine('server');
  args: readonly string[];
  /** What the latest start has logged or printed. */
  output = '';
  readonly #clientPlatform = this.world.addMachine('client').boot();
  readonly #edits = new Map<string, string>();
  #platform: Platform | undefined;
  #client: PipelinedClient | undefined;

  constructor(files: Readonly<Record<string, string>>, args: readonly string[] = []) {
    this.args = [mainFile, ...args];
    for (const [path, text] of Object.entries(files)) this.#edits.set(path, text);
  }

  /** Kills the node if it runs, and starts it. Returns false if it refuses to start. */
  start(prepare = (platform: Platform): Platform => platform): boolean {
    const { machine, world } = this;
    if (machine.isRunning) machine.stop();
    const platform = machine.boot();
    this.#platform = platform;
    for (const [path, text] of this.#edits) putFile(platform, path, latin1Bytes(text));
    this.#edits.clear();
    const from = machine.lines.length;
    const reportError = (text: string): void => platform.log.write(text);
    start({ platform: prepare(platform), args: this.args, reportError });
    const isUp = (line: string): boolean => /Ready to accept|Sentinel ID is/.test(line);
    world.runUntil(() => !machine.isRunning || machine.lines.slice(from).some(isUp), waitUs);
    this.output = machine.lines.slice(from).join('\n');
    this.#client = undefined;
    return machine.isRunning;
  }

  /** Returns a file's text. */
  file(path = mainFile): string {
    const bytes = this.machine.disk.contentOf(path);
    assert(bytes !== undefined, 'configured node: the file exists');
    return latin1(bytes, 0, bytes.length);
  }

  /** Replaces a file before the next start. */
  edit(path: string, text: string): void {
    this.#edits.set(path, text);
  }

  /** Replaces a file while the node runs. */
  deploy(path: string, text: string): void {
    assert(this.#platform !== undefined, 'configured node: it has been started');
    const failure = this.#platform.disk.replaceTextNow(path, text);
    assert(failure === undefined, 'configured node: the file can be written');
  }

  /** Runs a command on one lasting connection. */
  ask(...words: readonly string[]): Answer | undefined {
    this.#client ??= this.#connect();
    return this.#reply(this.#client, words);
  }

  /** Returns those of the passwords that the default user accepts. An empty one means no login. */
  accepted(...passwords: readonly string[]): string[] {
    return passwords.filter((password) => {
      const words = password === '' ? ['PING'] : ['AUTH', 'default', password];
      return !String(this.#reply(this.#connect(), words)).startsWith('-');
    });
  }

  #connect(): PipelinedClient {
    const client = PipelinedClient.open(this.#clientPlatform, this.machine.address);
    this.world.runUntil(() => client.connection !== undefined || client.isLost, waitUs);
    return client;
  }

  #reply(client: PipelinedClient, words: readonly string[]): Answer | undefined {
    client.send(words.map(latin1Bytes));
    this.world.runUntil(() => client.replies.length > 0 || client.isLost, waitUs);
    return client.replies.shift();
  }
}
