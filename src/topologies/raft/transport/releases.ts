/** Keeps out the members and shards that are older than the previous release. */
import { isTooOld, previousRelease, starlingVersion } from '../../../database/engine/version.ts';

const conflict = 'cannot run beside';

/** Returns why a server of this release is not accepted. Both servers log the text. */
export function releaseRefusal(release: string): string | undefined {
  const [number = ''] = /^\d{1,6}\.\d{1,6}\.\d{1,6}/.exec(release) ?? [];
  if (!isTooOld(number)) return undefined;
  const name = `Starling ${number || '0.8.0 or earlier'}`;
  return `${name} ${conflict} ${starlingVersion}. Upgrade through ${previousRelease}`;
}

/** True for the result of `releaseRefusal`, also if the other server has sent it. */
export function isReleaseRefusal(reason: string): boolean {
  return reason.includes(conflict);
}
