/** Collects the keyspace events and the invalidations of some servers. */
import { answerOf } from '../../src/platforms/sim/answer.ts';
import type { Client } from './client.ts';
import type { Contents } from './contents.ts';
import { commandsOf } from './data.ts';
import type { Node, Stage } from './stage.ts';

const channels = '__keyspace@0__:';

export class Listener {
  readonly #clients: Client[] = [];

  listen(stage: Stage, nodes: readonly Node[]): void {
    const commands = commandsOf('HELLO 3; CLIENT TRACKING ON BCAST; PSUBSCRIBE @*', channels);
    this.#clients.push(...nodes.map((node) => node.send(commands)));
    stage.until('the listeners are subscribed', () => this.#clients.every(({ isDone }) => isDone));
  }

  #messages(kind: string): string[][] {
    const all = this.#clients.flatMap(({ pushes }) => pushes.map(answerOf)) as string[][];
    return all.filter(([first]) => first === kind);
  }

  /** The events of each key, in order. Fields may expire in one batch or in several. */
  events(ignored: readonly string[] = []): Contents {
    const events: Contents = new Map();
    for (const [, , channel, event] of this.#messages('pmessage')) {
      const key = channel.slice(channels.length);
      const before = events.get(key) ?? '';
      const isRepeated = /^[hs]expired$/.test(event) && before.endsWith(event);
      if (!isRepeated && !ignored.includes(event)) events.set(key, `${before} ${event}`);
    }
    return events;
  }

  /** `null` stands for all keys. */
  get invalidated(): Set<string | null> {
    return new Set(this.#messages('invalidate').flatMap(([, keys]) => keys));
  }
}
