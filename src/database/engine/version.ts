/**
 * The Redis version that Starling implements, and Starling's own version. Clients use the Redis
 * version to decide which features they can use. `reported-redis-version` overrides the Redis
 * version in INFO and HELLO.
 */
export const redisVersion = '8.8.0';
export const starlingVersion = '0.10.0';
/** The oldest release that this one runs beside during a rolling upgrade. */
export const previousRelease = '0.9.0';

/** True if a release is older than `previousRelease`, or is not stated. */
export function isTooOld(release: string): boolean {
  return isBefore(release, previousRelease);
}

/** True if a release is older than `other`, or is not stated. */
export function isBefore(release: string, other: string): boolean {
  const rankOf = (version: string): number => {
    const [major, minor] = version.split('.').map(Number);
    return major * 1e6 + minor;
  };
  return !(rankOf(release) >= rankOf(other));
}

/** Defined by the bundler; see `scripts/source-commit.ts`. */
declare const STARLING_COMMIT: string | undefined;
const commit = typeof STARLING_COMMIT === 'string' ? STARLING_COMMIT : '';

/** The commit of this build. As in Redis, zeros mean that it is unknown. */
export const gitSha = commit.slice(0, 8) || '00000000';
export const gitDirty = commit.endsWith('-dirty') ? 1 : 0;
/** The version with the commit, in the format of `redis-cli --version`. */
export const buildName = commit === '' ? starlingVersion : `${starlingVersion} (git:${commit})`;
