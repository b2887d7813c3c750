/**
 * The options with which a server reads a data set: at start-up, for a reload, a full sync, a
 * restore and a Raft snapshot. A caller overrides only what is particular to its source. They
 * include the execution of the commands that Valkey puts between the keys of a forkless sync.
 *
 * Only write commands run. Transaction brackets are ignored, because no client sees the data before
 * the whole file has been loaded.
 */
import { latin1 } from '../../common/base/bytes.ts';
import { untilNul } from '../engine/config/c-text.ts';
import type { Engine } from '../engine/engine.ts';
import { replay } from '../engine/execute.ts';
import type { InnerRequest } from '../engine/frame.ts';
import { takes } from '../engine/registry/arity.ts';
import type { Session } from '../engine/session.ts';
import { fakeSession } from './aof/fake-session.ts';
import type { Loading } from './loading.ts';
import type { RdbReaderOptions } from './rdb/rdb-reader.ts';
import { auxTaker } from './rdb-notes.ts';

const ignoredCommands = new Set(['exec', 'multi', 'ping', 'publish', 'spublish']);
const shownNameLength = 64;

/** Unless `isLive` is set, the keys go to staging databases, on which no command can run. */
export function loadOptions(
  { engine, loading }: { readonly engine: Engine; readonly loading: Loading },
  isLive = true,
): RdbReaderOptions {
  const { keyspace, log } = engine;
  let session: Session | undefined;
  return {
    ...loadSettings(engine),
    keyspace,
    nowMs: keyspace.nowMs,
    // A later command in the AOF, the stream or the Raft log may depend on an expired key.
    dropsExpired: false,
    replaces: false,
    library: loading.library,
    aux: auxTaker(log, loading, keyspace.nowMs),
    loaded: (size) => engine.stats.snapshotSizes.loaded(size),
    notice: (line) => log('notice', line),
    warning: (line) => log('warning', line),
    command: (database, request) => {
      if (!isLive) return 'its inline commands cannot run with repl-diskless-load swapdb';
      if (engine.running !== undefined) return 'its inline commands cannot run inside a command';
      session ??= fakeSession(engine.keyspace.nowMs);
      session.database = database;
      return run(engine, session, request);
    },
  };
}

/** The options that come from the configuration. They are plain data, so a job can take them. */
export type LoadSettings = Required<
  Pick<RdbReaderOptions, 'checksSum' | 'expansionBytes' | 'hidesKeys' | 'isRelaxed' | 'sanitizes'>
>;

export function loadSettings({ config, hidesUserData, switches }: Engine): LoadSettings {
  return {
    checksSum: config.bool('rdbchecksum') && !switches.skipsChecksums,
    // `clients` applies only to RESTORE.
    sanitizes: config.enumeration('sanitize-dump-payload') === 'yes',
    isRelaxed: config.enumeration('rdb-version-check') === 'relaxed',
    hidesKeys: hidesUserData,
    expansionBytes: config.integer('rdb-expansion-limit'),
  };
}

function run(engine: Engine, session: Session, request: InnerRequest): string | undefined {
  const { context, registry, stats } = engine;
  const { args } = context;
  const { bounds, bytes, count } = request;
  args.set(bytes, bounds, count);
  let command = registry.find(bytes, args.start(0), args.end(0));
  if (command?.subcommandNames !== undefined && count > 1) {
    command = registry.findSubcommand(command, bytes, args.start(1), args.end(1));
  }
  if (command !== undefined && ignoredCommands.has(command.name)) return undefined;
  if (command?.isWrite !== true || !takes(command, args)) {
    const name = latin1(
      bytes,
      args.start(0),
      Math.min(args.end(0), args.start(0) + shownNameLength),
    );
    return `the inline command '${untilNul(name)}' is not supported`;
  }
  const errorsBefore = stats.unexpectedErrors;
  replay(engine, session, command);
  const stops = engine.config.enumeration('propagation-error-behavior') === 'stop';
  const hasFailed = stops && stats.unexpectedErrors > errorsBefore;
  return hasFailed ? `the inline command '${command.name}' failed` : undefined;
}
