/**
 * The human-readable event log of a simulated run: the application's requests and replies, faults,
 * the test's notes, and changes of primary.
 *
 *     1.204 s  test → node-1         SET lock a1 PX 2000 NX
 *     1.205 s  test ← node-1         OK
 *     1.300 s  ⚡ network partition between node-1 and node-2
 */

import { unicodeText } from '../../../common/base/byte-text.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { ReplyParser } from '../../../common/resp/reply-parser.ts';
import type { World } from '../../../platforms/sim/world.ts';

const textMax = 100;
const partiesWidth = 24;
const latestMax = 10;
/** An effect's time and machine, and then the PID and role with which a log line begins. */
const logLine = /^\S+ \S+ \d+:[XCSM] /;

/** Server log lines about roles and failover, and the text that is shown for each. */
const turns: readonly (readonly [line: RegExp, told: string])[] = [
  [/# \+sdown master \S+ (\S+)/, 'suspects that $1 is down'],
  [/# \+odown master \S+ (\S+)/, 'has a quorum that $1 is down'],
  [/# \+elected-leader/, 'leads the failover'],
  [/# \+switch-master \S+ (\S+) \S+ (\S+)/, 'switches clients from $1 to $2'],
  [/MASTER MODE enabled/, 'is now a primary'],
  [/\* REPLICAOF ([^: ]+)\S* enabled/, 'is now a replica of $1'],
  [/# Cluster state changed: (\w+)/, 'reports cluster state $1'],
  [/Failover election won/, 'wins the election'],
  [/Ready to accept connections/, 'accepts connections'],
];

/** Handshake and discovery commands. The event log omits these commands and their replies. */
const greetings =
  /^(?:(?:hello|auth|readonly|info|ping|sentinel)\b|client (?:setinfo|setname|maint_))/i;

/** `isExchange` is true for a request or reply. */
export type PrintLine = (line: string, isExchange: boolean) => void;

export class Journal {
  readonly #world: World;
  readonly #print: PrintLine;
  /** The most recent lines, used to collapse the repeated requests of a polling client. */
  readonly #latest: string[] = [];
  #repeated = 0;
  /** The last line that was left out as a repeat. */
  #skipped = '';

  constructor(world: World, print: PrintLine) {
    this.#world = world;
    this.#print = print;
    world.tracer = (effect) => this.#effect(effect);
  }

  record(text: string): void {
    this.#record(text, false);
  }

  #record(text: string, isExchange: boolean): void {
    const isRepeated = this.#latest.filter((other) => other === text).length > 1;
    this.#latest.push(text);
    if (this.#latest.length > latestMax) this.#latest.shift();
    const seconds = (this.#world.nowUs / 1e6).toFixed(3);
    const line = `${seconds.padStart(9)} s  ${text}`;
    if (isRepeated) {
      this.#repeated++;
      this.#skipped = line;
      return;
    }
    const count = this.#repeated;
    if (count === 1) this.#print(this.#skipped, true);
    if (count > 1) this.#print(`${' '.repeat(13)}(${count} repeated lines)`, true);
    this.#repeated = 0;
    this.#print(line, isExchange);
  }

  #effect(effect: string): void {
    if (!logLine.test(effect)) return;
    const [, who] = effect.split(' ', 2);
    for (const [line, told] of turns) {
      const found = line.exec(effect);
      if (found === null) continue;
      const text = told.replace(/\$(\d)/g, (_, i) => this.#nameOf(found[Number(i)]));
      this.record(`${who} ${text}`);
    }
  }

  #nameOf(address: string): string {
    return this.#world.machineAt(address)?.name ?? address;
  }

  /** Returns a reader that logs the traffic of one of the application's connections. */
  reader(program: string, host: string): ExchangeReader {
    const server = this.#nameOf(host);
    /** One flag for each request that awaits a reply: true if the log omitted the request. */
    const asked: boolean[] = [];
    const directed = (arrow: string, isLeftOut: (text: string, is: Reply['is']) => boolean) => {
      const parser = new ReplyParser();
      const parties = `${program} ${arrow} ${server}`.padEnd(partiesWidth);
      return (bytes: Uint8Array): void => {
        for (let at = 0; at < bytes.length; at = parser.position) {
          const message = parser.next(bytes, at, bytes.length);
          if (message === undefined || message.is === 'broken') return;
          const text = textOf(message);
          if (!isLeftOut(text, message.is)) this.#record(`${parties} ${shortened(text)}`, true);
        }
      };
    };
    return {
      sent: directed('→', (text) => {
        asked.push(greetings.test(text));
        return asked.at(-1) === true;
      }),
      got: directed('←', (_, is) => is !== 'push' && asked.shift() === true),
    };
  }
}

export interface ExchangeReader {
  readonly sent: (bytes: Uint8Array) => void;
  readonly got: (bytes: Uint8Array) => void;
}

function shortened(text: string): string {
  return text.length > textMax ? `${text.slice(0, textMax)}…` : text;
}

function textOf(reply: Reply): string {
  switch (reply.is) {
    case 'simple':
    case 'double':
    case 'bignumber':
      return reply.text;
    case 'error':
      return `-${reply.text}`;
    case 'integer':
    case 'boolean':
      return String(reply.value);
    case 'bulk':
    case 'verbatim': {
      const { bytes } = reply;
      const text = unicodeText(latin1(bytes, 0, Math.min(bytes.length, textMax)));
      return /^[!-~]+$/.test(text) ? text : JSON.stringify(text);
    }
    case 'null':
      return '(nil)';
    case 'map':
      return reply.entries.map((entry) => entry.map(textOf).join(' ')).join(' ');
    case 'attribute':
      return textOf(reply.reply);
    default:
      return reply.items.map(textOf).join(' ');
  }
}
