/**
 * The name under which a server stores its backups if `backup-name` is not set. The name is
 * `HOST-PORT`, with the host name and port that the server had at its first backup. The server
 * saves this name in the data directory, because the host name of a container changes each time the
 * container is replaced.
 */

import { trimEnds } from '../../../common/base/ascii.ts';
import { fileLines } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { pathIn } from '../../../database/persistence/rdb-file.ts';
import type { ServiceHost } from './host.ts';

function portOf({ config }: ServiceHost): number {
  return config.integer('port') || config.integer('tls-port');
}

export function hostAndPort(server: ServiceHost): string {
  return `${server.platform.host.hostname}-${portOf(server)}`;
}

/** The nodes of a cluster's shard share one directory. */
export function shardDirectory({ shardId }: { readonly shardId: string }): string {
  return `shard-${shardId.slice(0, 12)}`;
}

export function defaultName(server: ServiceHost): string {
  const { disk, host } = server.platform;
  const current = hostAndPort(server);
  // Servers with different ports may share a data directory.
  const path = pathIn(host.currentDirectory(), `backup-name-${portOf(server)}.txt`);
  const fallBack = (problem: string): string => {
    const effect = `Backups are stored as ${current}, which changes with the host name`;
    server.log.write('warning', `${problem}. ${effect}; set backup-name to avoid that`);
    return current;
  };
  const text = disk.loadTextNow(path);
  if (!(text instanceof Failure)) {
    const saved = trimEnds(fileLines(text));
    const isValid = /^[\w\x80-\xff][\w.\x80-\xff-]{0,254}$/.test(saved);
    return isValid ? saved : fallBack(`${path} does not contain a valid backup name`);
  }
  if (text.code !== 'ENOENT') return fallBack(`Can't read ${path}: ${text.message}`);
  const failed = disk.replaceTextNow(path, `${current}\n`);
  return failed === undefined ? current : fallBack(`Can't write ${path}: ${failed.message}`);
}
