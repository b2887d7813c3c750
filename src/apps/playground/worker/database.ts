/**
 * The server behind the prompt and the key browser. It is that of `starling/browser`, but it is
 * reached through the console's client, whose replies the console's views understand.
 */
import { type LocalOptions, LocalServer } from '../../../api/browser/local-server.ts';
import { errorOf, type Reply } from '../../../common/replies/reply.ts';
import { starlingVersion } from '../../../database/engine/version.ts';
import { CommandQueue } from '../../../server/services/console/command-queue.ts';
import { forbidden } from '../../../server/services/console/forbidden.ts';
import { RemoteClient } from '../../../server/services/console/remote-client.ts';
import type { Caller, Notice, Opened, Selection } from '../model/messages.ts';
import { sampleCommands } from '../model/samples.ts';
import { aofClockMs } from './aof-clock.ts';
import { readFileHead } from './file-head.ts';

/** A file may come from a server with more than the default of 16. */
const databases = 1024;

export class Database {
  readonly #notify: (notice: Notice) => void;
  readonly #queues = new Map<Caller, CommandQueue>();
  #local: LocalServer | undefined;

  constructor(notify: (notice: Notice) => void) {
    this.#notify = notify;
  }

  async open(selection: Selection | undefined): Promise<Opened> {
    const file = selection?.file;
    const onProgress = (share: number): void => this.#notify({ is: 'progress', share });
    const head = file && (await readFileHead(file));
    const savedMs = head?.savedMs ?? 0;
    const modifiedMs = Math.max(savedMs, file?.lastModified ?? 0);
    const options: LocalOptions | undefined = selection && {
      rdb: selection.file,
      aofParts: selection.parts,
      clockMs: savedMs || modifiedMs,
      clockMsAfterAof: ({ engine }) => aofClockMs(engine.keyspace, modifiedMs),
      onProgress,
      directives: { databases },
    };
    const local = await LocalServer.start(options ?? {});
    this.#local = local;
    if (file === undefined) {
      const commands = sampleCommands(Date.now()).map((words) => words.map(String));
      const error = (await this.run('browser', commands)).map(errorOf).find(Boolean);
      if (error !== undefined) throw new Error(error);
    }
    local.onEnd = ({ message }) => this.#notify({ is: 'failed', why: `${message}.` });
    const { engine, loading } = local.server;
    const keys = engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
    const firstUsed = engine.keyspace.databases.findIndex(({ size }) => size > 0);
    const firstDatabase = Math.max(firstUsed, 0);
    const times = { clockMs: local.platform.clock.nowMs(), modifiedMs };
    const loaded = head && { ...local.file, ...times, head, expiredKeys: loading.keysExpired };
    return { version: starlingVersion, keys, loaded, firstDatabase };
  }

  close(): void {
    this.#local?.end(new Error('The database is closed'));
  }

  run(
    caller: Caller,
    commands: readonly string[][],
    stringBytes?: number,
  ): Promise<readonly Reply[]> {
    return new Promise((resolve, reject) => {
      const queue = this.#queues.get(caller) ?? this.#connect(caller);
      const isTaken = queue.run(
        commands,
        (replies) => resolve(replies as readonly Reply[]),
        stringBytes,
      );
      if (!isTaken) reject(new Error('The server is busy.'));
    });
  }

  #connect(caller: Caller): CommandQueue {
    if (this.#local === undefined) throw new Error('The server has not started.');
    const { address, platform, server } = this.#local;
    const commander = new RemoteClient({
      platform,
      to: address,
      credentials: { user: 'default', password: server.config.text('requirepass') },
      ended: () => this.#queues.delete(caller),
    });
    // redis-cli's default protocol gives the replies that visitors know.
    if (caller === 'prompt') commander.send(['HELLO', '2'], { bytesMax: 0 }, () => {});
    const queue = new CommandQueue({
      clock: platform.clock,
      commander,
      refusal(words) {
        const refusal = forbidden(server.engine.registry, words);
        // An unknown command makes the server abort an open transaction.
        if (refusal !== undefined) commander.send([''], { bytesMax: 0 }, () => {});
        return refusal?.replace(/console.*/, 'playground');
      },
      lost: 'ERR The connection was closed',
      // The console's views expect each request to begin in database 0.
      undo: ([[name]]) => caller === 'browser' && name === 'SELECT' && commander.reset(),
    });
    this.#queues.set(caller, queue);
    return queue;
  }
}
