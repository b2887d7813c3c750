/** `starling compare`: its options, progress and output. */
import { shownText } from '../../common/replies/text.ts';
import { counted, grouped } from '../../common/replies/units.ts';
import { exactVariable } from '../cli/exact-words.ts';
import { UsageError } from '../cli/usage-error.ts';
import { type CommandLine, inspect, type Result } from '../inspection/command-line.ts';
import { Comparison, type Coverage, type KeyReport } from './comparison.ts';
import { pause, Side } from './side.ts';

const description = `\
Compares the keys, TTLs, functions and indexes of two Starling, Redis or Valkey deployments, with
read commands only. All databases are compared, unless a URL ends with one, such as /3.
STARLING_SECOND_AUTH can hold a different password for the second URL.`;

const rows = [
  { names: ['--match'], value: 'pattern', help: 'Compare only the keys that match. Repeatable.' },
  { names: ['--node'], help: 'Read only these two nodes of a cluster or Raft group.' },
  { names: ['--sentinel'], value: 'name', help: 'The primary, if a Sentinel monitors several.' },
  { names: ['--rate'], value: 'n', help: 'Commands per second on each side (default: 50000).' },
  { names: ['--bandwidth'], value: 'n', help: 'MB per second from each side (default: 20).' },
  { names: ['--settle'], value: 'ms', help: 'Longest lag between the sides (default: 2000).' },
  { names: ['--ttl-tolerance'], value: 'ms', help: 'Allowed difference of TTLs (default: 1000).' },
  { names: ['--limit'], value: 'n', help: 'Stop at this many differences (default: 1000).' },
];

const cancelMs = 10_000;
const progressMs = 5000;
const keysShownMax = 20;

const reasons: Readonly<Record<KeyReport['reason'], string>> = {
  'only-first': 'only in the first',
  'only-second': 'only in the second',
  type: 'the types differ',
  value: 'the values differ',
  ttl: 'the TTLs differ',
  changing: 'it keeps changing',
  lagging: 'the replica has not caught up',
  opaque: 'DUMP differs, and no other command returns the whole value',
  unreadable: 'it cannot be read',
};

export function main(args: readonly string[]): Promise<number> {
  const passwords = [undefined, exactVariable('STARLING_SECOND_AUTH')];
  return inspect({ name: 'compare', description, passwords, rows, run }, args);
}

async function run({ options, targets }: CommandLine): Promise<Result> {
  const integer = (name: string, usual: number, min = 1): number => {
    const text = options.get(name)?.at(-1) ?? String(usual);
    if (/^\d{1,9}$/.test(text) && Number(text) >= min) return Number(text);
    throw new UsageError(`${name} needs an integer from ${min} to 999999999.`);
  };
  const sideOptions = {
    commandsPerSecond: integer('--rate', 50_000),
    bytesPerSecond: integer('--bandwidth', 20) * 2 ** 20,
    isSingleNode: options.has('--node'),
    sentinelName: options.get('--sentinel')?.at(-1),
  };
  const comparisonOptions = {
    patterns: options.get('--match'),
    ttlToleranceMs: integer('--ttl-tolerance', 1000, 0),
    settleMs: integer('--settle', 2000, 0),
    limit: integer('--limit', 1000),
    pause,
  };
  if (targets.some(({ database }) => Number.isNaN(database))) {
    throw new UsageError('Invalid database in a URL. Use its number, as in redis://HOST:PORT/1.');
  }
  const sides = targets.map((target) => new Side(target, sideOptions));
  let timer: NodeJS.Timeout | undefined;
  try {
    for (const side of sides) await side.open();
    await refuseSameData(sides, sideOptions.isSingleNode);
    for (const side of sides) await warnOfStaleness(side);
    await warnOfTouching(sides);
    const comparison = new Comparison(sides, comparisonOptions);
    timer = setInterval(() => process.stderr.write(progressOf(comparison)), progressMs);
    await comparison.run();
    return resultOf(comparison);
  } finally {
    clearInterval(timer);
    for (const side of sides) side.close();
  }
}

async function warnOfStaleness(side: Side): Promise<void> {
  const [info] = await side.infos('replication');
  if (info.text('master_link_status') !== 'down') return;
  process.stderr.write(
    `Warning: ${side.addresses[0]} is a replica whose link is down. Its primary may have other data.\n`,
  );
}

async function warnOfTouching(sides: readonly Side[]): Promise<void> {
  const servers = sides.flatMap(({ addresses, touched }) =>
    addresses.filter((at) => touched.has(at)),
  );
  if (servers.length === 0) return;
  process.stderr.write(
    `Warning: CLIENT NO-TOUCH is not available on ${servers.join(', ')}. Reading the keys will ` +
      'change their LRU or LFU order, which decides what is evicted. To avoid that, use a replica.\n',
  );
  if (!process.stderr.isTTY) return;
  process.stderr.write(`Starting in ${cancelMs / 1000} seconds. Press Ctrl-C to cancel.\n`);
  await pause(cancelMs);
}

/** A comparison of a deployment with itself would pass, and prove nothing. */
async function refuseSameData(sides: readonly Side[], isSingleNode: boolean): Promise<void> {
  const identities = new Set<string>();
  for (const side of sides) {
    const [info] = await side.infos();
    const id =
      (!isSingleNode && info.text('raft_group_id')) || info.text('run_id') || side.target.address;
    identities.add(`${id} ${side.target.database ?? 0}`);
  }
  if (identities.size > 1) return;
  throw new UsageError(
    'Both URLs lead to the same data. To compare two nodes of a cluster or Raft group, add --node.',
  );
}

function progressOf({ differences, expected, scanned: [first, second] }: Comparison): string {
  return (
    `Scanned ${grouped(first + second)} of about ${grouped(expected)} keys on both ` +
    `sides; ${grouped(differences.length)} different so far.\n`
  );
}

function resultOf(comparison: Comparison): Result {
  const { differences, hasMoved, isStopped, read, scanned, undecided, undecidedCount } = comparison;
  const notes = [
    ...(isStopped ? ['The comparison stopped at --limit, so more keys may differ.'] : []),
    ...(hasMoved ? ['Slots or primaries moved, so keys may have been missed. Compare again.'] : []),
    ...(undecided.some(({ reason }) => reason === 'changing') ? adviceOnChanges(comparison) : []),
    ...[...(isStopped ? [] : comparison.unmatchedPatterns)].map(
      (pattern) => `No key on either side matches "${shownText(pattern, pattern.length)}".`,
    ),
  ];
  const isComplete = undecidedCount === 0 && notes.length === 0;
  const status = differences.length > 0 ? 'failed' : isComplete ? 'passed' : 'incomplete';
  const lines = [
    ...keyLines('DIFFERENT', differences),
    ...keyLines('UNDECIDED', undecided),
    ...notes,
    `First: ${coverageText(read[0])}`,
    `Second: ${coverageText(read[1])}`,
    `Keys scanned: ${grouped(scanned[0])} in the first, ${grouped(scanned[1])} in the second.`,
    status === 'passed'
      ? 'No differences found.'
      : `${grouped(differences.length)} different, ${grouped(undecidedCount)} undecided.`,
  ];
  return { status, lines, json: { read, scanned, differences, undecided, undecidedCount, notes } };
}

function adviceOnChanges({ untracked }: Comparison): string[] {
  return [
    ...untracked.map((at) => `${at} refused CLIENT TRACKING, so any write counts for all keys.`),
    'To decide the keys that keep changing, compare them with the writers stopped.',
  ];
}

function coverageText({ databases, definitions, servers }: Coverage): string {
  const keys = Object.entries(databases).map(
    ([index, count]) => `${counted(count, 'key')} in db${index}`,
  );
  const { index = 'not read', library = 'not read' } = definitions;
  const others = `function libraries: ${library}; indexes: ${index}`;
  return `${servers.join(', ')}; ${keys.join(', ')}; ${others}`;
}

function keyLines(label: string, reports: readonly KeyReport[]): string[] {
  const lines = reports
    .slice(0, keysShownMax)
    .map(({ database, error, key, kind, reason, types }) => {
      const detail = error ?? [...new Set(types)].filter((type) => type !== 'none').join(', ');
      return `${label} ${kind ?? `db${database}`} "${key}": ${reasons[reason]} (${detail})`;
    });
  return reports.length > keysShownMax ? [...lines, 'Use --json to list more keys.'] : lines;
}
