/**
 * The witness is a standalone server that receives the whole replication stream as client commands.
 * Its clock is set back by several days. It must end up with the same data as the primary
 * (invariants I2 and I8 in docs/internals/simulation.md). This check exposes any command in the
 * stream that depends on randomness or on the clock.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { ServerMember } from '../harness/member.ts';
import { serverPort } from '../simulation.ts';
import type { World } from '../world.ts';
import { dataOf } from './data.ts';
import type { ReplicationStage } from './stage.ts';
import { pathTo } from './streams.ts';

const dayMs = 86_400_000;
const limitUs = 600_000_000;
const lastWord = 'that is all';

/** Replays the primary's history on a witness. Does nothing if the history is incomplete. */
export function repeatHistory({ observer, primary, world }: ReplicationStage): void {
  const { stream } = observer.lastSeenOf(primary);
  const { server } = primary;
  if (stream === undefined || server === undefined) return;
  const path = pathTo({ stream, offset: server.replication.history.offset });
  if (path.some((position) => !position.stream.isWhole)) return;
  const expected = dataOf(server.engine.keyspace).word;
  let from = path[0].stream.from;
  const pieces = path.map((position) => {
    const piece = position.stream.slice(from, position.offset).slice();
    from = position.offset;
    return piece;
  });
  const found = dataAfter(world, [...pieces, encodeRequest(['ECHO', lastWord])]);
  if (found !== expected) {
    observer.report(
      'I8',
      `replaying the stream of ${primary.name} produces different data: ${found}, not ${expected}`,
    );
  }
}

function dataAfter(world: World, pieces: readonly Uint8Array[]): string {
  const machine = world.addMachine('witness');
  machine.clockSkewMs = -4 * dayMs;
  const witness = new ServerMember(machine);
  witness.boot();
  world.runUntil(() => witness.server !== undefined, limitUs);
  let answer = '';
  const handler = {
    received(bytes: Uint8Array, end: number): void {
      answer = (answer + latin1(bytes, 0, end)).slice(-lastWord.length - 2);
    },
    drained() {},
    closed() {},
  };
  const requestClient = world.addMachine('asker').boot();
  requestClient.network.connect(
    { host: machine.address, port: serverPort },
    handler,
    (connection) => {
      if (connection instanceof Failure) return;
      for (const piece of pieces) connection.write(piece, 0, piece.length);
    },
  );
  const isDone = world.runUntil(() => answer.startsWith(lastWord), limitUs);
  if (witness.server === undefined || !isDone) return 'none';
  return dataOf(witness.server.engine.keyspace).word;
}
