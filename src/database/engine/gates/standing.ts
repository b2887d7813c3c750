/**
 * Says which error the gates give to ordinary reads or writes now, whoever sends them. INFO reports
 * it, so that tools need not derive it from other fields.
 *
 * (1) The table has a row for every gate, so a new gate must say whether it can refuse them.
 */
import type { Engine } from '../engine.ts';
import { replyErrors } from '../reply-error.ts';
import type { GateName } from './gates.ts';

type StandingEngine = Pick<Engine, 'cluster' | 'gates' | 'memoryLimit' | 'role' | 'writeRefusal'>;
type Standing = (engine: StandingEngine, isWrite: boolean) => string | undefined;

/** The gate depends on the client or on a special command, or it only delays commands. */
const never: Standing = () => undefined;

const ofWrites =
  (refusal: (engine: StandingEngine) => string | undefined): Standing =>
  (engine, isWrite) =>
    isWrite ? refusal(engine) : undefined;

/** In the order of the gates. */
const standings: Readonly<Record<GateName, Standing>> = {
  sentinelPort: never,
  protected: never,
  unauthenticated: never,
  noMulti: never,
  acl: never,
  cluster: ({ cluster }, isWrite) => cluster?.standingRefusal(isWrite),
  raft: never,
  redirect: never,
  freeing: never,
  arena: ofWrites(() => replyErrors.arenaFull),
  memory: ofWrites(({ memoryLimit }) => (memoryLimit.isStuck ? replyErrors.oom : undefined)),
  memoryQueue: never,
  disk: ofWrites(({ writeRefusal }) => writeRefusal),
  space: ofWrites(({ gates }) => gates.noSpace),
  // Being read-only is no fault in a replica.
  role: ofWrites(({ role }) =>
    role?.writeRefusal?.includes('read only replica') ? undefined : role?.writeRefusal,
  ),
  subscriber: never,
  stale: ({ role }) => role?.readRefusal,
  loading: () => replyErrors.loading,
  asyncLoading: never,
  debug: never,
  busy: ({ gates }) => gates.busy,
  replica: never,
  pause: never,
  moving: never,
  snapshot: never,
  lock: never,
  claim: never,
  time: never,
  earlierWrites: never,
  sharedSetting: never,
  queue: never,
};

const names = Object.keys(standings) as GateName[];

export function standingRefusal(engine: StandingEngine, isWrite: boolean): string | undefined {
  return names
    .filter((name) => engine.gates.isOn(name))
    .map((name) => standings[name](engine, isWrite))
    .find((refusal) => refusal !== undefined);
}
