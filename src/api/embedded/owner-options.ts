/**
 * Gives every process the durability that it asked for, whichever process is the owner.
 *
 * (1) Each process holds a lock whose name states its `appendfsync`. A new owner starts with the
 *     strictest policy of the locks that are held, so no write precedes it. The locks also show
 *     whose sessions are still needed (server/handover.ts).
 * (2) A process that finds a running owner raises that server's policy before `open` resolves.
 * (3) The owner records its options, so that a follower with the same ones need not ask a server
 *     that may be paused. A follower cannot open if it asked for a backup that the owner lacks,
 *     or for a port that the owner cannot open (tcp-port.ts).
 * (4) A process follows an owner of the previous release or a later one. It learns the release from
 *     the record, or else from the server.
 */

import { readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { Failure } from '../../common/platform/failure.ts';
import { holderText, type Lock, lockedCode } from '../../common/platform/locks.ts';
import { isTooOld, previousRelease, starlingVersion } from '../../database/engine/version.ts';
import { privateName } from '../../host/local-socket.ts';
import { directiveArgument } from '../../host/options/directives.ts';
import { clearTimeout, setTimeout } from '../../platforms/node/timers.ts';
import { uniqueId } from '../../platforms/node/unique-id.ts';
import { Calls } from './calls.ts';
import { lockDetail, takeLock } from './data-directory.ts';
import { hashOf, type Versions, versionsOf, warnOfOtherVersion } from './modules.ts';
import { readRecord, writeRecord } from './records.ts';
import { ReplyError } from './reply-error.ts';
import type { Candidate } from './roles.ts';
import { removeHandover } from './sessions/handover-file.ts';
import type { Settings } from './settings.ts';

interface OwnerRecord {
  readonly holder: string;
  readonly release: string;
  /** True for a tool, which stops its server when an application opens the directory. */
  readonly yields: boolean;
  /** True if the server has its own thread, and so replies while its application is blocked. */
  readonly threaded: boolean;
  /** Absent in the previous release, which leaves a handover in place although it is outdated. */
  readonly carriesSessions: boolean;
  /** Without passwords and tokens. */
  readonly directives: Readonly<Record<string, string>>;
  /** The names of the modules that were passed as objects. */
  readonly modules: readonly string[];
  /** The versions of those modules, in the same order. */
  readonly versions: readonly Versions[];
  /** A hash of each file that `loadmodule` names, by its path. */
  readonly moduleFiles: Readonly<Record<string, string>>;
}

const recordName = 'owner.json';
const policies = ['no', 'everysec', 'always'];
const demandName = /^(no|everysec|always)-[0-9a-f]+\.lock$/;
const secretName = /pass|auth|token|secret|user/;
/** A tool needs these to load the application's data, and to keep the files as it would. */
const fileDirective =
  /^(?:append(?:dirname|filename)|(?:auto-)?aof-.*|dbfilename|rdb.*|save|databases|loadmodule)$/;

/** This process's lock; see (1). */
export class Demand {
  readonly name: string;
  #lock: Lock | undefined;

  constructor(policy: string) {
    this.name = `${policy}-${uniqueId()}.lock`;
  }

  async take(directory: string): Promise<void> {
    if (!demandName.test(this.name) || this.#lock?.isHeld() === true) return;
    this.release();
    const lock = await takeLock(directory, this.name);
    if (lock instanceof Failure) throw new Error(`${directory} cannot be locked: ${lock.message}`);
    this.#lock = lock;
  }

  release(): void {
    this.#lock?.release();
  }
}

/** Returns the names of the locks that other processes hold, and removes the rest; see (1). */
export async function otherProcesses({ demand, directory }: Candidate): Promise<string[]> {
  const held: string[] = [];
  for (const name of readdirSync(join(directory.path, privateName))) {
    if (!demandName.test(name) || name === demand.name) continue;
    const lock = await takeLock(directory.path, name);
    if (!(lock instanceof Failure)) lock.release();
    else if (lock.code === lockedCode) held.push(name);
  }
  return held;
}

/** Returns the arguments of this process's server, and records them. */
export function ownerArguments(candidate: Candidate, others: readonly string[]): readonly string[] {
  const { directory, settings } = candidate;
  const { path } = directory;
  if (recordOf(path)?.carriesSessions !== true) removeHandover(path);
  const port = `--port ${candidate.port.number ?? 0}`;
  const directives: Record<string, string> = { ...settings.directives, port };
  if (settings.isTool) {
    for (const [name, arg] of Object.entries(recordOf(path)?.directives ?? {})) {
      // The data does not need the application's modules, and a data directory must not run code.
      if (name === 'loadmodule' && /\.[cm]?[jt]s\b/i.test(String(arg))) continue;
      if (fileDirective.test(name) && String(arg).startsWith(`--${name} `)) directives[name] = arg;
    }
  }
  let { policy } = settings;
  let isAsked = false;
  for (const name of others) {
    const [wanted] = name.split('-');
    if (isStricter(wanted, policy)) policy = wanted;
    isAsked ||= wanted === 'always';
  }
  directives.appendfsync = directiveArgument('appendfsync', policy);
  if (isAsked) delete directives['no-appendfsync-on-rewrite'];
  const record: OwnerRecord = {
    holder: holderText(process.pid, hostname(), lockDetail),
    release: starlingVersion,
    yields: settings.isTool,
    threaded: !settings.isInline,
    carriesSessions: true,
    directives: Object.fromEntries(
      Object.entries(directives).filter(([name]) => !secretName.test(name)),
    ),
    modules: settings.modules.map(({ name }) => name),
    versions: settings.modules.map(versionsOf),
    moduleFiles: Object.fromEntries(settings.moduleFiles.map((file) => [file, hashOf(file)])),
  };
  writeRecord(path, recordName, record);
  return Object.values(directives);
}

export function isThreaded({ directory }: Candidate, holder: string): boolean {
  const record = recordOf(directory.path);
  return record?.holder === holder && record.threaded === true;
}

/** Returns true, and asks the owner to stop, if it is a tool and this process is not. */
export async function yields(candidate: Candidate, holder: string): Promise<boolean> {
  const record = recordOf(candidate.directory.path);
  if (candidate.settings.isTool || record?.holder !== holder || record.yields !== true)
    return false;
  // The tool's server has a password only if the tool was given one.
  for (const password of new Set(['', candidate.settings.password])) {
    const stop = (calls: Calls) => calls.call(['SHUTDOWN'], false);
    const error = await withOwner(candidate, password, stop).catch((why: unknown) => why);
    if (!(error instanceof ReplyError)) break;
  }
  return true;
}

/** Returns what the owner lacks, if it cannot be given; see (2) and (3). */
export async function agreeWithOwner(
  candidate: Candidate,
  holder: string,
): Promise<Error | undefined> {
  const { directory, port, receive, settings } = candidate;
  const { backupTo, directives, policy } = settings;
  const record = recordOf(directory.path);
  const isKnown = record?.holder === holder && !isTooOld(String(record.release));
  const theirs = isKnown ? record.directives : undefined;
  const owned = `${directory.path} is owned by ${holder}`;
  const isMet = (one: string): boolean =>
    theirs?.appendfsync === directiveArgument('appendfsync', one) && !isStricter(policy, one);
  const skips = policy === 'always' && theirs?.['no-appendfsync-on-rewrite'] !== undefined;
  const isSynced = policies.some(isMet) && !skips;
  const isBackedUp = backupTo === '' || theirs?.['backup-to'] === directives['backup-to'];
  const ignored = settings.given.filter(
    (name) =>
      !secretName.test(name) && name !== 'appendfsync' && theirs?.[name] !== directives[name],
  );
  const theirModules: readonly unknown[] = [record?.modules].flat();
  if (settings.modules.some(({ name }) => !theirModules.includes(name))) ignored.push('modules');
  if (theirs !== undefined && isBackedUp && ignored.length > 0) {
    receive({
      is: 'warning',
      text: `${owned}, whose options apply instead: ${ignored.join(', ')}`,
    });
  }
  if (theirs !== undefined && isBackedUp) warnOfOtherCode(candidate, record ?? {}, owned);
  const { number } = port;
  const hasPort = number === undefined || (number !== 0 && theirs?.port === `--port ${number}`);
  if (isSynced && isBackedUp && hasPort) return undefined;
  let doubt = 'durability';
  try {
    return await withOwner(candidate, settings.password, async (calls) => {
      const old = isKnown ? undefined : await tooOld(calls, owned);
      if (old !== undefined) return old;
      if ((await raise(calls, policy)) !== backupTo && backupTo !== '') {
        return new Error(
          `${owned}, which does not back up to ${backupTo}. Stop that process, or give it the ` +
            'same backupTo option',
        );
      }
      doubt = 'port';
      const why = await port.askOwner(calls, unconfirmed(settings, theirs));
      return why === undefined ? undefined : new Error(`${owned}, ${why}`);
    });
  } catch (error) {
    const why = `${owned}, whose ${doubt} cannot be confirmed: ${(error as Error).message}`;
    if (error instanceof ReplyError || error === timedOut) return new Error(why);
    // The owner has stopped. The next one finds this process's lock, and is asked for the port.
    await port.choose();
    return undefined;
  }
}

/**
 * Returns the directives that the owner may lack. The record has no secrets, but AUTH has passed.
 */
function unconfirmed(
  { directives, given }: Settings,
  theirs: OwnerRecord['directives'] | undefined,
): string[] {
  return [...new Set([...given, 'bind'])].filter(
    (name) => !/^(?:requirepass|appendfsync)$/.test(name) && theirs?.[name] !== directives[name],
  );
}

/** The owner's handlers run this process's calls too. */
function warnOfOtherCode(
  { directory, receive, settings }: Candidate,
  record: Partial<OwnerRecord>,
  owned: string,
): void {
  const names = [record.modules].flat();
  for (const module of settings.modules) {
    warnOfOtherVersion(module, record.versions?.[names.indexOf(module.name)], owned);
  }
  const text = changedFilesWarning(directory.path, settings);
  if (text !== undefined) receive({ is: 'warning', text });
}

/** Returns a warning if the file of a module has changed since the owner loaded it. */
export function changedFilesWarning(
  directory: string,
  { moduleFiles }: Settings,
): string | undefined {
  if (moduleFiles.length === 0) return undefined;
  const record = recordOf(directory);
  const changed = moduleFiles.filter((file) => {
    const loaded = record?.moduleFiles?.[file];
    return loaded !== undefined && loaded !== hashOf(file);
  });
  if (changed.length === 0) return undefined;
  return (
    `${changed.join(', ')} has changed, but the database in ${directory} runs the earlier code ` +
    `until you restart its owner, ${record?.holder}`
  );
}

/** See (4). */
async function tooOld(calls: Calls, owned: string): Promise<Error | undefined> {
  const info = String(await calls.call(['INFO', 'server'], false));
  const release = /^starling_version:(\S+)/m.exec(info)?.[1] ?? '0';
  if (!isTooOld(release)) return undefined;
  return new Error(
    `${owned}, which runs Starling ${release}. Stop that process, or upgrade through ` +
      `${previousRelease} first`,
  );
}

/** Returns the owner's `backup-to`. */
async function raise(calls: Calls, policy: string): Promise<unknown> {
  const config = (...words: string[]) => calls.call(['CONFIG', ...words], false);
  const get = async (name: string): Promise<unknown> =>
    ((await config('GET', name)) as string[])[1];
  if (isStricter(policy, String(await get('appendfsync'))))
    await config('SET', 'appendfsync', policy);
  if (policy === 'always') await config('SET', 'no-appendfsync-on-rewrite', 'no');
  return get('backup-to');
}

const timedOut = new Error('it does not reply');

async function withOwner<Result>(
  { address, settings }: Candidate,
  password: string,
  work: (calls: Calls) => Promise<Result>,
): Promise<Result> {
  let isUsed = false;
  // This process may be the next owner, so it must not wait for one.
  const calls = new Calls(async () => {
    if (isUsed) throw new Error('it has stopped');
    isUsed = true;
    return connect(address);
  }, password);
  const timer = setTimeout(() => calls.close(timedOut), settings.timeoutMs);
  try {
    return await work(calls);
  } finally {
    clearTimeout(timer);
    calls.close(timedOut);
  }
}

function isStricter(policy: string, than: string): boolean {
  return policies.indexOf(policy) > policies.indexOf(than);
}

function recordOf(directory: string): Partial<OwnerRecord> | undefined {
  return readRecord(directory, recordName);
}
