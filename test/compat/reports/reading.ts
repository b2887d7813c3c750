/**
 * Reads everything that a server reports about itself, and flattens it into named figures.
 *
 * (1) This file knows the formats of the reports, but none of their fields.
 * (2) All reports of a data server are read in one transaction, so they describe the same moment.
 */
import assert from 'node:assert/strict';
import type { Reply } from '../../../src/common/resp/reply.ts';
import type { Client } from '../../system/program.ts';

export type Words = readonly string[];
export type Mode = 'standalone' | 'cluster' | 'sentinel';

export interface Figure {
  /** The report and the field, as the manual names them, such as `CLIENT LIST omem`. */
  readonly field: string;
  readonly value: number | string;
}

/** A key is the field and its subject, such as a client, if the report has several. */
export type Reading = ReadonlyMap<string, Figure>;

type Add = (field: string, value: string, subject?: string) => void;
type Report = readonly [name: string, words: Words, flatten: (reply: Reply, add: Add) => void];

/** The name under which the Sentinels monitor their primary. */
export const groupName = 'group';

const common: Report[] = [
  ['INFO', ['INFO', 'everything'], lines],
  ['CLIENT LIST', ['CLIENT', 'LIST'], clients],
];
const standalone: Report[] = [
  ...common,
  ['INFO', ['INFO', 'debug'], lines],
  ['MEMORY STATS', ['MEMORY', 'STATS'], pairs],
  ['LATENCY LATEST', ['LATENCY', 'LATEST'], events],
  ['LATENCY HISTOGRAM', ['LATENCY', 'HISTOGRAM'], histograms],
];
const reports: Readonly<Record<Mode, readonly Report[]>> = {
  standalone,
  cluster: [
    ...standalone,
    ['CLUSTER INFO', ['CLUSTER', 'INFO'], lines],
    ['CLUSTER LINKS', ['CLUSTER', 'LINKS'], records],
  ],
  sentinel: [
    ...common,
    ['SENTINEL MASTERS', ['SENTINEL', 'MASTERS'], records],
    ['SENTINEL REPLICAS', ['SENTINEL', 'REPLICAS', groupName], records],
    ['SENTINEL SENTINELS', ['SENTINEL', 'SENTINELS', groupName], records],
  ],
};

/** `first` runs in the same transaction, for states that last only until the end of a command. */
export async function read(client: Client, mode: Mode, first: readonly Words[]): Promise<Reading> {
  const commands = [...first, ...reports[mode].map(([, words]) => words)];
  const isAtomic = mode !== 'sentinel';
  const all = isAtomic ? [['MULTI'], ...commands, ['EXEC']] : commands;
  for (const words of all) client.send(...words);
  const received: Reply[] = [];
  for (const _ of all) received.push(await client.next());
  const last = received[received.length - 1];
  // A server that is loading refuses some of the reports.
  if (isAtomic && last.is === 'error') return readSingly(client, mode);
  return flattened(mode, (isAtomic ? itemsOf(last) : received).slice(first.length));
}

async function readSingly(client: Client, mode: Mode): Promise<Reading> {
  const replies: Reply[] = [];
  for (const [, words] of reports[mode]) {
    client.send(...words);
    replies.push(await client.next());
  }
  return flattened(mode, replies);
}

function flattened(mode: Mode, replies: readonly Reply[]): Reading {
  const reading = new Map<string, Figure>();
  for (const [i, [report, , flatten]] of reports[mode].entries()) {
    if (replies[i].is === 'error') continue;
    flatten(replies[i], (name, text, subject) => {
      const field = `${report} ${name}`;
      const key = subject === undefined ? field : `${field} of ${subject}`;
      reading.set(key, { field, value: combined(reading.get(key)?.value, parsed(text)) });
    });
  }
  return reading;
}

/** Subjects that cannot be matched between servers, such as links, are added up. */
function combined(known: number | string | undefined, value: number | string): number | string {
  if (known === undefined) return value;
  if (typeof known === 'number' && typeof value === 'number') return known + value;
  return [...new Set([...String(known).split('|'), String(value)])].sort().join('|');
}

function parsed(text: string): number | string {
  const [, digits, unit] = /^(-?\d{1,19}(?:\.\d+)?(?:e-?\d+)?)([%BKMG]?)$/.exec(text) ?? [];
  if (digits === undefined) return text;
  return Number(digits) * 1024 ** ({ K: 1, M: 2, G: 3 }[unit] ?? 0);
}

/** `name:value`, or `subject:a=1,b=2`. */
function lines(reply: Reply, add: Add): void {
  for (const [, name, value] of textOf(reply).matchAll(/^([^#\s][^:]*):(.*?)\r?$/gm)) {
    if (!/^[\w.-]+=/.test(value)) {
      add(name, value);
      continue;
    }
    const kind = name.replace(/(?<=stat_|usec_).*|\d+/, '*');
    for (const [, part, text] of value.matchAll(/([\w.-]+)=([^,]*)/g)) {
      add(`${kind} ${part}`, text, name);
    }
  }
}

/** Clients are matched by name. Replicas and primaries have none, and are matched by their flag. */
function clients(reply: Reply, add: Add): void {
  for (const line of textOf(reply).trim().split('\n')) {
    const fields = new Map([...line.matchAll(/([\w-]+)=(\S*)/g)].map(([, a, b]) => [a, b]));
    const name = fields.get('name')?.replace(/^sentinel-\w+/, 'sentinel');
    const subject = name || /[SM]/.exec(fields.get('flags') ?? '')?.[0];
    if (subject !== undefined) for (const [field, text] of fields) add(field, text, subject);
  }
}

function pairs(reply: Reply, add: Add, subject?: string): void {
  const items = itemsOf(reply);
  for (let i = 0; i < items.length; i += 2) {
    const [name, value] = [textOf(items[i]), items[i + 1]];
    if ('items' in value) pairs(value, add, name);
    else add(name, textOf(value), subject);
  }
}

function records(reply: Reply, add: Add): void {
  for (const record of itemsOf(reply)) pairs(record, add);
}

function events(reply: Reply, add: Add): void {
  for (const event of itemsOf(reply)) {
    const [name, time, latest, max] = itemsOf(event).map(textOf);
    for (const [field, text] of Object.entries({ time, latest, max })) add(field, text, name);
  }
}

/** The buckets depend on the speed of the server, so only their total is compared. */
function histograms(reply: Reply, add: Add): void {
  const items = itemsOf(reply);
  for (let i = 0; i < items.length; i += 2) {
    const [, calls, , buckets] = itemsOf(items[i + 1]);
    add('calls', textOf(calls), textOf(items[i]));
    add('histogram_usec', itemsOf(buckets).map(textOf).at(-1) ?? '0', textOf(items[i]));
  }
}

export function itemsOf(reply: Reply): readonly Reply[] {
  assert.ok('items' in reply, JSON.stringify(reply));
  return reply.items;
}

function textOf(reply: Reply): string {
  if ('bytes' in reply) return Buffer.from(reply.bytes).toString('latin1');
  if ('text' in reply) return reply.text;
  return 'value' in reply ? String(reply.value) : reply.is;
}
