/**
 * Decides whether a Redis or Valkey replica has what a write needs (`gates/replica-support.ts`),
 * from its answer to our query, or else from its handshake and from the data that it has loaded.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import { payloadNeeds, valkeyLuaNeed } from '../../../database/engine/gates/replica-support.ts';
import { moduleOfCommand } from '../../../database/engine/modules.ts';
import { rdbVersions } from '../../../database/persistence/rdb/types.ts';
import type { Preferences, Support } from './preferences.ts';
import type { ReplicaAnswer } from './replica-query.ts';

interface Evidence {
  readonly preferences: Preferences;
  readonly answer: ReplicaAnswer | undefined;
  /** A command of each data type that it has loaded. */
  readonly loaded: readonly string[];
}

/** The needs that Valkey 9 has added. */
const fieldExpiryNeeds: readonly string[] = ['hpexpireat', 'hsetex'];

export function supportOf(
  { registry }: Pick<Engine, 'registry'>,
  { answer, loaded, preferences }: Evidence,
  need: string,
): Support {
  const isValkey = preferences.statesVersion;
  if (need === payloadNeeds.redis72) return said(preferences.rdbVersion !== rdbVersions.redis70);
  if (need === payloadNeeds.starling) return 'no';
  if (need === valkeyLuaNeed) {
    return isValkey || answer !== undefined || preferences.isRedis8 ? said(isValkey) : 'maybe';
  }
  if (answer?.commands !== undefined) return said(answer.commands.has(need));
  const module = moduleOfCommand(need);
  if (isValkey) {
    if (fieldExpiryNeeds.includes(need)) return said(preferences.knowsMigrations);
    // Valkey's modules have other names than Redis's. Its Lua engine is listed as one.
    const hasNone = answer !== undefined && [...answer.modules].every((name) => name === 'lua');
    return module !== undefined && hasNone ? 'no' : 'maybe';
  }
  const since = (name: string): number =>
    releaseOf(registry.findOriginal(latin1Bytes(name), 0, name.length)?.row.since ?? '');
  const ofCore = loaded.filter((name) => moduleOfCommand(name) === undefined);
  const release =
    answer === undefined
      ? Math.max(releaseOf(preferences.isRedis8 ? '8.0' : '7.0'), ...ofCore.map(since))
      : releaseOf(answer.version);
  const hasModule =
    module === undefined ||
    (answer?.modules.has(module) ?? loaded.some((name) => moduleOfCommand(name) === module));
  // The versions of Starling's own commands begin with 0.
  if (since(need) >= releaseOf('1.0') && since(need) <= release && hasModule) return 'yes';
  return answer === undefined ? 'maybe' : 'no';
}

function said(isSupported: boolean): Support {
  return isSupported ? 'yes' : 'no';
}

function releaseOf(version: string): number {
  const [major, minor] = version.split('.').map(Number);
  return 1000 * major + minor;
}
