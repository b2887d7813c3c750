/** Chooses the form of back-lengths in streams for the server that will read them. */

import type { BackLengthForm } from '../../storage/structures/listpack-boundary.ts';
import type { Config } from '../engine/config/config.ts';
import type { BackLengthSetting } from './rdb/stream-writer.ts';

/** `known` is the form that the receiver is known to read. The directive overrides it. */
export function backLengthSetting(config: Config, known?: BackLengthForm): BackLengthSetting {
  const setting = config.enumeration('rdb-listpack-backlen') as BackLengthSetting;
  return setting === 'auto' ? (known ?? setting) : setting;
}

/** Returns the form that a server with this version, such as `9.1.0`, reads in every payload. */
export function backLengthOf(server: 'redis' | 'valkey', version: string): BackLengthForm {
  const [major, minor] = version.split('.').map(Number);
  const release = 1000 * major + minor;
  const isShort = server === 'valkey' ? release >= 9001 : release >= 8008 && release <= 8010;
  return isShort ? 'short' : 'long';
}
