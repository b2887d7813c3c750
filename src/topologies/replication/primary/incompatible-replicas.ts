/**
 * Detects data that not every replica can load, and remembers the replicas that received such data
 * and then disconnected without an ACK. Such a replica is most likely an older Redis that failed to
 * load the data. If allowed to, it would immediately start another full sync, which would fail too.
 *
 * (1) Such a replica is allowed to retry after a minute, in case it has been upgraded. The delay
 *     doubles with each failure.
 */
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { storedTypes } from '../../../storage/values/type-registry.ts';
import { fieldExpiryCapability, type Preferences, rdb17Capability } from './preferences.ts';

export interface RequiredCapability {
  readonly capability: string;
  readonly why: string;
  readonly needs: string;
}

const fieldExpiry: RequiredCapability = {
  capability: fieldExpiryCapability,
  why: 'fields of some hashes expire',
  needs: 'Redis 7.4',
};

const rdb17: RequiredCapability = {
  capability: rdb17Capability,
  why: 'members of some sets expire, or some keys are marked NO-EVICT',
  needs: 'Redis 8.12',
};

function typeCapabilitiesIn({ values }: Keyspace): RequiredCapability[] {
  return storedTypes
    .filter(({ tag }) => values.has(tag))
    .map(({ name, support: { capability, plural, since } }) => ({
      capability,
      why: `some keys are ${plural} (type ${name})`,
      needs: since,
    }));
}

function stateCapabilitiesIn({ auxiliary }: Keyspace): RequiredCapability[] {
  return auxiliary.required.map(({ capability, plural, since }) => ({
    capability,
    why: `the data set has ${plural}`,
    needs: since,
  }));
}

/**
 * Returns a sentence for an error message, listing the data types in the keyspace that not every
 * server supports. Returns an empty string if there are none.
 */
export function newerTypesIn(keyspace: Keyspace): string {
  const clauses = typeCapabilitiesIn(keyspace).map(
    ({ needs, why }) => `${why}, which need Starling or ${needs}`,
  );
  return clauses.length === 0 ? '' : ` Here ${clauses.join(', and ')}.`;
}

/** Returns a command that every server with this capability has. */
export function commandOf({ capability }: RequiredCapability): string {
  if (capability === fieldExpiryCapability) return 'hpexpireat';
  return storedTypes.find(({ support }) => support.capability === capability)?.command ?? 'saddex';
}

const pauseMs = { first: 60_000, longest: 3_600_000 } as const;
const namesMax = 1000;

interface Failure {
  readonly atMs: number;
  readonly pauseMs: number;
}

export class IncompatibleReplicas {
  readonly #failures = new Map<string, Failure>();
  readonly #before88 = new Set<string>();

  /** Returns the capabilities that the data set needs and the replica has not announced. */
  requiredCapabilitiesOf(preferences: Preferences, keyspace: Keyspace): RequiredCapability[] {
    if (preferences.wantsNoKeys) return [];
    const required = [
      ...(keyspace.needsRedis812 ? [rdb17] : []),
      ...(keyspace.hasTimedHashes ? [fieldExpiry] : []),
      ...typeCapabilitiesIn(keyspace),
      ...stateCapabilitiesIn(keyspace),
    ];
    return required.filter(({ capability }) => preferences.canLoad(capability) !== 'yes');
  }

  add(name: string, nowMs: number): void {
    const last = this.#failures.get(name);
    const next = last === undefined ? pauseMs.first : Math.min(2 * last.pauseMs, pauseMs.longest);
    this.#failures.delete(name);
    for (const [old, { atMs }] of this.#failures) {
      if (nowMs - atMs < 2 * pauseMs.longest && this.#failures.size < namesMax) break;
      this.#failures.delete(old);
    }
    this.#failures.set(name, { atMs: nowMs, pauseMs: next });
  }

  has(name: string, nowMs: number): boolean {
    const last = this.#failures.get(name);
    return last !== undefined && nowMs - last.atMs < last.pauseMs;
  }

  /**
   * Records that the replica cannot load stream keys in the RDB format of Redis 8.8, and needs the
   * older format.
   */
  addBefore88(name: string): void {
    if (this.#before88.size === namesMax) this.#before88.clear();
    this.#before88.add(name);
  }

  /**
   * Returns true if `addBefore88` has recorded the replica, and removes the record. The older
   * format is thus used for one full sync only. The full sync after that tries the 8.8 format
   * again, in case the replica has been upgraded.
   */
  takeBefore88(name: string): boolean {
    return this.#before88.delete(name);
  }

  /** Forgets the replica's failures after a successful load. */
  delete(name: string): void {
    this.#failures.delete(name);
  }
}
