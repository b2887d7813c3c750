/**
 * The SCAN loop of `--scan`, `--bigkeys`, `--memkeys` and `--hotkeys`. It runs until the cursor is
 * 0 or the user presses Ctrl-C. A *page* is the list of keys in one SCAN reply.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { quoteText } from '../../../common/base/words.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { ConnectionLost } from '../../client/connection.ts';
import { replyText } from '../format.ts';
import { failure } from '../output.ts';
import type { Session } from '../session.ts';

/** With `-i`, `--scan` pauses after every page. The other modes pause after this many pages. */
const pagesPerPause = 100;

export class KeyspaceScan {
  /** True after Ctrl-C, in which case the summary is partial. */
  stopped = false;
  readonly #session: Session;
  readonly #stop = () => {
    this.stopped = true;
  };

  constructor(session: Session) {
    this.#session = session;
    process.once('SIGINT', this.#stop);
  }

  /** Yields the keys page by page. */
  async *pages(pausesEachPage: boolean): AsyncGenerator<readonly string[]> {
    const pauseMs = this.#session.options.interval * 1000;
    let cursor = '0';
    let pages = 0;
    do {
      const page = await this.#nextPage(cursor);
      cursor = page.cursor;
      yield page.keys;
      pages++;
      if (pauseMs > 0 && (pausesEachPage || pages % pagesPerPause === 0)) await pause(pauseMs);
    } while (cursor !== '0' && !this.stopped);
    process.off('SIGINT', this.#stop);
  }

  async #nextPage(cursor: string): Promise<{ cursor: string; keys: string[] }> {
    const { pattern, typeFilter, count } = this.#session.options;
    const reply = await this.#session.query(
      'SCAN',
      cursor,
      ...(pattern === undefined ? [] : ['MATCH', pattern]),
      'COUNT',
      String(count),
      ...(typeFilter === undefined ? [] : ['TYPE', typeFilter]),
    );
    if (reply.is === 'error') throw failure(`SCAN error: ${reply.text}`);
    if (reply.is !== 'array') throw failure('Non ARRAY response from SCAN!');
    const [next, keys] = reply.items;
    if (reply.items.length !== 2 || keys.is !== 'array') {
      throw failure('Invalid element count from SCAN!');
    }
    return { cursor: replyText(next) ?? '0', keys: keys.items.map((key) => replyText(key) ?? '') };
  }
}

export async function databaseSize(session: Session): Promise<number> {
  const reply = await session.query('DBSIZE');
  if (reply.is === 'error') throw failure(`Couldn't determine DBSIZE: ${reply.text}`);
  if (reply.is !== 'integer') throw failure('Non INTEGER response from DBSIZE!');
  return Number(reply.value);
}

/** Pipelines one command per key and returns the replies in key order. */
export async function askEach(
  session: Session,
  keys: readonly string[],
  what: { readonly words: (index: number) => readonly string[] | undefined; readonly name: string },
): Promise<(Reply | undefined)[]> {
  const commands = keys.map((_, i) => what.words(i));
  session.connection?.sendAll(commands.filter((words) => words !== undefined));
  const replies: (Reply | undefined)[] = [];
  for (let i = 0; i < keys.length; i++) {
    try {
      replies.push(commands[i] && (await session.nextReply()));
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      throw failure(`Error getting ${what.name} for key ${quoteText(keys[i])} (${error.message})`);
    }
  }
  return replies;
}
