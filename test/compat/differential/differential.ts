/** Starts the two servers, compares them and reports the result. */
import { Comparison, type Difference } from './comparison.ts';
import type { Options } from './options.ts';
import { ReplicaPair, type Replicas } from './replica.ts';
import { RunningServer } from './servers.ts';
import { shownStep, shrink } from './shrink.ts';
import { Side } from './side.ts';

export interface Report {
  readonly isEqual: boolean;
  readonly text: string;
}

const shownMax = 600;

export async function differential(options: Options): Promise<Report> {
  const started: RunningServer[] = [];
  const starts = [
    (more: readonly string[]) => RunningServer.peer(options.peer, more),
    (more: readonly string[]) => RunningServer.own(more),
  ].map((start) => async (more: readonly string[]) => {
    const server = await start(more);
    started.push(server);
    return server;
  });
  try {
    if (!options.hasReplicas) {
      return await compared(options, [await starts[0]([]), await starts[1]([])]);
    }
    const replicas = [
      await ReplicaPair.start(starts[0]),
      await ReplicaPair.start(starts[1]),
    ] as const;
    return await compared(options, [replicas[0].primary, replicas[1].primary], replicas);
  } finally {
    for (const server of started) await server.stop();
  }
}

async function compared(
  options: Options,
  [peer, own]: readonly [RunningServer, RunningServer],
  replicas?: Replicas,
): Promise<Report> {
  const { seed, protocol } = options;
  const sides: [Side, Side] = [await Side.open(peer, protocol), await Side.open(own, protocol)];
  const kind = await peer.kind();
  // Commands that were sent only to the peer would show up in INFO.
  for (const side of sides) await side.ask(0, [['CONFIG', 'RESETSTAT']]);
  const comparison = new Comparison(...sides, kind, replicas);
  const head = `seed ${seed}, protocol ${protocol}, peer ${kind.version}`;
  comparison.keepsGoing = options.keepsGoing;
  let found: Difference | undefined;
  try {
    found = await comparison.run(options);
    if (comparison.unknown.size > 0) return { isEqual: false, text: listed(comparison, found) };
  } catch (error) {
    const last = comparison.sent.at(-1);
    const lines = [`${head}: ${error} after ${comparison.count} commands`];
    if (comparison.unknown.size > 0) lines.push(listed(comparison, undefined));
    if (last !== undefined) lines.push(...shownStep(last));
    for (const server of [peer, own]) {
      // A crashed server keeps running until it has written its crash report.
      const isReporting = /BUG REPORT|ERR_ASSERTION/.test(server.log);
      if (isReporting || !server.isRunning) lines.push(`${server.name} ended:`, server.log);
    }
    return { isEqual: false, text: lines.join('\n') };
  }
  if (found === undefined) {
    const known = [...comparison.known].map(([name, count]) => `  known: ${name}: ${count}`);
    const line = `${head}: ${comparison.count} commands, no difference`;
    return { isEqual: true, text: [line, ...known].join('\n') };
  }
  const at = firstDifference(found.peer, found.own);
  const lines = [
    `${head}: a difference after ${comparison.count} commands`,
    `command: ${shownWords(found.words)}`,
    `peer:    ${shown(found.peer, at)}`,
    `own:     ${shown(found.own, at)}`,
    'provoked again by:',
    ...(await shrink(comparison.sent, found, sides, kind)),
  ];
  return { isEqual: false, text: lines.join('\n') };
}

function listed({ count, unknown }: Comparison, last: Difference | undefined): string {
  const all = [...unknown.values(), ...(last === undefined ? [] : [last])];
  const kinds = all.map(({ own, peer, words }) => {
    const at = firstDifference(peer, own);
    return `${shownWords(words)}\n  peer: ${shown(peer, at)}\n  own:  ${shown(own, at)}`;
  });
  return [`${kinds.length} kinds of differences in ${count} commands`, ...kinds].join('\n');
}

function shownWords(words: readonly string[]): string {
  return shown(words.map((word) => JSON.stringify(word)).join(' '));
}

function firstDifference(one: string, other: string): number {
  let at = 0;
  while (at < one.length && one[at] === other[at]) at++;
  return at;
}

/** Truncates a long string to the part around `at`. */
function shown(text: string, at = 0): string {
  const start = Math.max(0, at - shownMax / 3);
  const part = text.slice(start, start + shownMax).replace(/\r\n/g, '\\r\\n');
  const isWhole = start === 0 && text.length <= shownMax;
  return isWhole ? part : `${part} (from ${start} of ${text.length})`;
}
