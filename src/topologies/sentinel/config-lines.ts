/**
 * Reads and writes the `sentinel …` lines of sentinel.conf, in the format of redis-sentinel.
 *
 *   global settings ──▶ `monitor` lines ──▶ per-primary lines
 *
 * (1) Lines are applied in the order shown above, wherever they appear in the file.
 * (2) The output can always be read back: words are quoted if necessary, no primary is listed as
 *     its own replica, and no instance is listed twice.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { quoteIfNeeded } from '../../database/engine/config/split-args.ts';
import { type Address, isHost, isSameAddress } from './address.ts';
import { isEpoch } from './hello.ts';
import { addPeer, addPrimary, addReplica, memberErrors } from './members.ts';
import { otherSettingNames, primarySettings, settingOf } from './primary-settings.ts';
import type { State } from './state.ts';
import type { Primary } from './watched.ts';

/**
 * Applies a line, given the words that follow `sentinel`. Returns an error message if the line is
 * invalid.
 */
type ReadLine = (state: State, words: readonly string[]) => string | undefined;

const idLength = 40;
const unknown = 'Unrecognized sentinel configuration statement.';
const noPrimary = 'No such master with specified name.';

const ownLines: ReadonlyMap<string, ReadLine> = new Map<string, ReadLine>([
  [
    'myid',
    (state, [, id]) => {
      if (id.length !== idLength) return 'Malformed Sentinel id in myid option.';
      state.myId = id;
      return undefined;
    },
  ],
  [
    'current-epoch',
    (state, [, epoch]) => {
      state.currentEpoch = Math.max(state.currentEpoch, epochOf(epoch));
      return undefined;
    },
  ],
  [
    'announce-ip',
    (state, [, host]) =>
      host === '' || isHost(host) ? keep(() => (state.announceIp = host)) : memberErrors.host,
  ],
  ['announce-port', (state, [, port]) => keep(() => (state.announcePort = Number(port) || 0))],
  ['sentinel-user', (state, [, user]) => keep(() => (state.authUser = user))],
  ['sentinel-pass', (state, [, password]) => keep(() => (state.authPass = password))],
  ['deny-scripts-reconfig', yesNo('deny-scripts-reconfig options', 'deniesScripts')],
  ['resolve-hostnames', yesNo('resolve-hostnames option', 'resolvesNames')],
  ['announce-hostnames', yesNo('announce-hostnames option', 'announcesNames')],
]);

function keep(change: () => void): undefined {
  change();
  return undefined;
}

function yesNo(
  what: string,
  field: 'deniesScripts' | 'resolvesNames' | 'announcesNames',
): ReadLine {
  return (state, [, word]) => {
    const isYes = isYesOf(word);
    if (isYes === undefined) return `Please specify yes or no for the ${what}.`;
    state[field] = isYes;
    return undefined;
  };
}

export function isYesOf(word: string): boolean | undefined {
  const lower = asciiLower(word);
  return lower === 'yes' ? true : lower === 'no' ? false : undefined;
}

/**
 * Returns the line's position in the order of (1): 0 for a global setting, 1 for a `monitor` line,
 * and 2 for any other line.
 */
export function readingOrder([name]: readonly string[]): 0 | 1 | 2 {
  const lower = asciiLower(name);
  if (ownLines.has(lower)) return 0;
  return lower === 'monitor' ? 1 : 2;
}

export function readLine(state: State, words: readonly string[]): string | undefined {
  const name = asciiLower(words[0]);
  const own = ownLines.get(name);
  if (own !== undefined) return words.length === 2 ? own(state, words) : unknown;
  if (name === 'monitor') return words.length === 5 ? monitor(state, words) : unknown;
  const setting = settingOf(name);
  const isKnown = setting === undefined ? knownLines.has(name) : name !== 'quorum';
  if (!isKnown || words.length < 3) return unknown;
  const primary = state.primaries.get(words[1]);
  if (primary === undefined) return noPrimary;
  if (setting === undefined) return knownLines.get(name)?.(state, primary, words.slice(2));
  if (words.length !== setting.words + 2) return unknown;
  if (name === 'rename-command' && primary.renames.has(asciiLower(words[2]))) {
    return 'Same command renamed multiple times with rename-command.';
  }
  return setting.set(state, primary, words.slice(2))?.file;
}

function monitor(state: State, [, name, host, portText, quorumText]: readonly string[]) {
  const quorum = Number.parseInt(quorumText, 10);
  if (!(quorum > 0)) return 'Quorum must be 1 or greater.';
  const port = Number.parseInt(portText, 10) || 0;
  const added = addPrimary(state, { name, host, port, quorum });
  return typeof added === 'string' ? added : undefined;
}

type ReadMember = (state: State, primary: Primary, words: readonly string[]) => string | undefined;

const knownLines: ReadonlyMap<string, ReadMember> = new Map<string, ReadMember>([
  [
    'config-epoch',
    (state, primary, [epoch]) => {
      primary.configEpoch = epochOf(epoch);
      state.currentEpoch = Math.max(state.currentEpoch, primary.configEpoch);
      return undefined;
    },
  ],
  [
    'leader-epoch',
    (_state, primary, [epoch]) => keep(() => (primary.leaderEpoch = epochOf(epoch))),
  ],
  ['known-replica', knownReplica],
  ['known-slave', knownReplica],
  ['known-sentinel', knownSentinel],
]);

function epochOf(text: string): number {
  const epoch = /^\d+$/.test(text) ? Number(text) : 0;
  return isEpoch(epoch) ? epoch : 0;
}

/** Applies a `known-replica` line. Duplicates are ignored, so that they do not prevent start-up. */
function knownReplica(
  state: State,
  primary: Primary,
  [host, port]: readonly string[],
): string | undefined {
  if (port === undefined) return unknown;
  const address = state.addressOf(host, Number(port) || 0);
  if (address === undefined) return memberErrors.host;
  if (!isSameAddress(address, primary.address)) addReplica(state, primary, address);
  return undefined;
}

/**
 * Applies a `known-sentinel` line. A line without a run ID, as written by old Sentinel versions, is
 * ignored.
 */
function knownSentinel(
  state: State,
  primary: Primary,
  [host, port, runId]: readonly string[],
): string | undefined {
  if (port === undefined) return unknown;
  if (runId === undefined) return undefined;
  const address = state.addressOf(host, Number(port) || 0);
  if (address === undefined) return memberErrors.host;
  if (runId !== state.myId) addPeer(state, primary, runId, address);
  return undefined;
}

// Writing.

/**
 * The directives that this module writes. When the file is rewritten, an existing line with one of
 * these directives is removed unless this module still generates that line.
 */
export const ownedLines: readonly string[] = [
  ...ownLines.keys(),
  'monitor',
  ...primarySettings.map(({ name }) => name).filter((name) => name !== 'quorum'),
  ...otherSettingNames,
  ...knownLines.keys(),
];

type Line = readonly [name: string, ...words: (string | number)[]];

/** Returns all lines to write. Each line is given as the words that follow `sentinel`. */
export function linesOf(state: State): Line[] {
  const yes = (value: boolean): string => (value ? 'yes' : 'no');
  const lines: Line[] = [
    ['myid', state.myId],
    ['deny-scripts-reconfig', yes(state.deniesScripts)],
    ['resolve-hostnames', yes(state.resolvesNames)],
    ['announce-hostnames', yes(state.announcesNames)],
  ];
  for (const primary of state.primaries.values()) lines.push(...primaryLines(state, primary));
  lines.push(['current-epoch', state.currentEpoch]);
  if (state.announceIp !== '') lines.push(['announce-ip', state.announceIp]);
  if (state.announcePort !== 0) lines.push(['announce-port', state.announcePort]);
  if (state.authUser !== '') lines.push(['sentinel-user', state.authUser]);
  if (state.authPass !== '') lines.push(['sentinel-pass', state.authPass]);
  return lines;
}

function primaryLines(state: State, primary: Primary): Line[] {
  const { currentAddress: address, name } = primary;
  const place = (of: Address): [string, number] => [state.shown(of), of.port];
  const lines: Line[] = [['monitor', name, ...place(address), primary.quorum]];
  for (const setting of primarySettings) {
    for (const words of setting.lines(primary)) lines.push([setting.name, name, ...words]);
  }
  lines.push(['config-epoch', name, primary.configEpoch]);
  lines.push(['leader-epoch', name, primary.leaderEpoch]);
  for (const replica of primary.replicas.values()) {
    // During a failover the promoted replica is written as the primary, so the old primary is
    // listed as a replica instead.
    const isPrimary = isSameAddress(replica.address, address);
    lines.push(['known-replica', name, ...place(isPrimary ? primary.address : replica.address)]);
  }
  for (const { address: at, runId } of primary.peers.values()) {
    lines.push(['known-sentinel', name, ...place(at), runId]);
  }
  return lines;
}

export function lineText([name, ...words]: Line): string {
  return ['sentinel', name, ...words.map((word) => quoteIfNeeded(String(word)))].join(' ');
}
