/**
 * Follows a cluster's redirections, so that a key stays reachable during and after a failover or a
 * slot migration.
 *
 * (1) Only commands that did not run are sent again. A transaction is sent again as a whole.
 */
import { errorOf, type Reply, redirectionOf } from '../../../common/replies/reply.ts';

type Command = readonly (string | number)[];
/** Without a node, the commands go to the node that they were meant for. */
type Run = (commands: readonly Command[], node?: string) => Promise<readonly Reply[]>;
type Route = NonNullable<ReturnType<typeof redirectionOf>>;

const hopsMax = 8;
const tryAgainMs = 200;

/** `commands` are one transaction, or commands that do not depend on each other. */
export function runRedirected(commands: readonly Command[], run: Run): Promise<Reply[]> {
  const isTransaction = /^multi$/i.test(String(commands[0]?.[0]));
  const units = isTransaction ? [commands] : commands.map((command) => [command]);
  return runUnits(units, { run, hops: 0 }).then((replies) => replies.flat() as Reply[]);
}

async function runUnits(
  units: readonly (readonly Command[])[],
  { hops, route, run }: { hops: number; route?: Route | undefined; run: Run },
): Promise<Reply[][]> {
  const before = route?.before ?? [];
  const all = [
    ...(await run(
      units.flatMap((unit) => [...before, ...unit]),
      route?.node,
    )),
  ];
  const replies = units.map((unit) =>
    all.splice(0, before.length + unit.length).slice(before.length),
  );
  const detours = new Map<string, { next: Route | undefined; indexes: number[] }>();
  for (const [i, own] of hops < hopsMax ? replies.entries() : []) {
    if (errorOf(own.at(-1)) === undefined) continue;
    const next = own.map(redirectionOf).find(Boolean);
    if (!next && !own.some((reply) => errorOf(reply)?.startsWith('TRYAGAIN'))) continue;
    const id = JSON.stringify(next ?? null);
    detours.set(id, { next, indexes: [...(detours.get(id)?.indexes ?? []), i] });
  }
  for (const { indexes, next } of detours.values()) {
    // Two nodes redirect to each other until both have learned of a change.
    if (next === undefined || hops > 1) await new Promise((done) => setTimeout(done, tryAgainMs));
    const again = await runUnits(
      indexes.map((i) => units[i]),
      { run, hops: hops + 1, route: next },
    );
    for (const [at, i] of indexes.entries()) replies[i] = again[at];
  }
  return replies;
}
