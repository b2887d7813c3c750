/**
 * Gives a server whose configuration says nothing about persistence an AOF of its own.
 *
 * Several such servers can be started in one directory, as tutorials do with a primary and its
 * replica. They must not share files:
 *
 * (1) If another server is using the AOF, this one takes an RDB file that is named after its port.
 *     That file begins as a copy of the shared one, which Redis would have loaded.
 * (2) If the AOF belongs to another `dbfilename`, this one's is named after its own RDB file.
 * (3) The directory of that AOF shows the choice to later starts, whichever server starts first.
 * (4) A second server with the same port is meant to replace the first, so it is refused.
 * (5) So is a server whose last run has writes that are only in the AOF which the other one uses.
 */
import { type Done, explained, Failure } from '../../common/platform/failure.ts';
import { publishCopyNow } from '../../database/persistence/directory/publish.ts';
import { checksumOf, recordPathOf } from '../../database/persistence/restart/record.ts';
import { readRecord } from '../../database/persistence/restart/record-file.ts';
import type { Server } from '../server.ts';

const usualDirectory = 'appendonlydir';
const taken = "That file has this server's latest writes. To keep them, start this server first.";

/** Applies (3) for every configuration, and (2) unless it states `appendonly yes`. */
export function findOwnFiles(server: Server): void {
  const { aof, config } = server;
  if (config.text('appenddirname') !== usualDirectory) return;
  const name = [portRdbName(server), config.text('dbfilename')].find((it) => hasOwnAof(server, it));
  const isStated = config.bool('appendonly') && config.isGiven('appendonly');
  if (name !== undefined) useName(server, name);
  else if (!isStated && aof.log.directory.exists && isAofOfAnother(server)) {
    useName(server, config.text('dbfilename'));
  }
}

/** Must be called once the server listens, so that a port that is in use is reported as such. */
export function claimDefaultAof(server: Server, done: Done<undefined>): void {
  const { aof, config, saving } = server;
  if (!config.bool('appendonly') || config.isGiven('appendonly')) {
    done(undefined);
    return;
  }
  if (saving.whyUnwritable() !== undefined) {
    config.changeDefault('appendonly', false);
    done(undefined);
    return;
  }
  const { lock } = aof.log;
  const mayMove = config.text('appenddirname') === usualDirectory;
  lock.take((refusal) => {
    if (refusal === undefined || !mayMove || lock.isHeldAtOwnAddress(refusal)) done(refusal);
    else if (hasWritesInAof(server)) done(new Failure(refusal.code, `${refusal.message} ${taken}`));
    else {
      const failed = moveAside(server, portRdbName(server));
      if (failed === undefined) lock.take(done);
      else done(explained("Can't create data files beside those of another server", failed));
    }
  });
}

/** See (5). */
function hasWritesInAof({ aof, config, platform }: Server): boolean {
  const record = readRecord(platform.disk, recordPathOf('.', config.text('dbfilename')));
  return record?.writer === aof.log.lock.address && record.end !== 'saved';
}

/** See (2). */
function isAofOfAnother(server: Server): boolean {
  const { config, platform } = server;
  const names = platform.disk.readDirectoryNow('.');
  const owners = (names instanceof Failure ? [] : names)
    .flatMap((name) => /^\.(.+)\.state$/.exec(name)?.[1] ?? [])
    .filter((name) => !hasOwnAof(server, name))
    .filter(
      (name) => (readRecord(platform.disk, recordPathOf('.', name))?.aofUse ?? 'off') !== 'off',
    );
  return owners.length > 0 && !owners.includes(config.text('dbfilename'));
}

function moveAside(server: Server, name: string): Failure | undefined {
  const { aof, directory, log, platform } = server;
  const shared = directory.rdbPath;
  const lacks = (path: string): boolean => platform.disk.statNow(path) instanceof Failure;
  useName(server, name);
  const what = `${name} and ${aof.log.directory.path}`;
  log.write('notice', `Another server has its data files in this directory. This one uses ${what}`);
  const move = { from: directory.temporaryPath('copy'), to: directory.rdbPath };
  const copies = lacks(move.to) && !lacks(shared);
  return (
    (copies ? publishCopyNow(platform.disk, shared, move) : undefined) ?? aof.log.directory.make()
  );
}

function useName({ config }: Server, rdbName: string): void {
  config.decide('dbfilename', rdbName);
  config.decide('appenddirname', directoryFor(rdbName));
}

function hasOwnAof({ platform }: Server, rdbName: string): boolean {
  return !(platform.disk.statNow(directoryFor(rdbName)) instanceof Failure);
}

function directoryFor(rdbName: string): string {
  return `${usualDirectory}-${rdbName.replace(/\.rdb$/, '')}`;
}

function portRdbName({ config }: Server): string {
  const port = config.integer('port') || config.integer('tls-port');
  const suffix = port || checksumOf(config.text('unixsocket'));
  return config.text('dbfilename').replace(/(\.rdb)?$/, `-${suffix}$1`);
}
