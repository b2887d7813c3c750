/**
 * `raft-clone` turns copies of a deployment's directories into a deployment of their own. Each copy
 * derives the same new IDs and keys from the old ones and the name, so they need no agreement.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import type { LocalMember } from '../local-member.ts';
import { copyMarker } from '../transport/copies.ts';

/** Returns the clone's form of an ID or key, which consists of hexadecimal digits. */
export function cloned(digits: string, name: string): string {
  return sha256Hex(latin1Bytes(`${digits} ${name}`)).slice(0, digits.length);
}

/** Called before the member talks to any other. A name has an effect only once. */
export function applyClone({ host, state, storage }: LocalMember): void {
  const name = host.config.text('raft-clone');
  if (name === '' || name === state.clone?.name) return;
  state.clone = { name, from: state.group };
  if (state.group === '') return;
  state.group = cloned(state.group, name);
  state.key = cloned(state.key, name);
  state.formerKeys = state.formerKeys?.map((key) => cloned(key, name));
  host.platform.disk.unlinkNow(storage.snapshots.pathOf(copyMarker));
  host.log.write('notice', `This server is now part of the independent clone '${name}'`);
}
