/**
 * The witness is a standalone server that receives the whole replication stream as client commands.
 * Its clock is set back by several days. It must end up with the same data as the primary
 * (invariants I2 and I8 in docs/internals/simulation.md). This check exposes any command in the
 * stream that depends on randomness or on the clock.
 */
import { latin1 } from '../../base/bytes.ts';
import { Failure } from '../../platform/failure.ts';
import { encodeRequest } from '../../resp/request-writer.ts';
import type { Server } from '../../server/server.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import type { World } from '../world.ts';
import { dataOf } from './data.ts';
import type { Member } from './member.ts';
import type { Observer } from './observer.ts';
import { pathTo } from './streams.ts';

const dayMs = 86_400_000;
const limitUs = 600_000_000;
const lastWord = 'that is all';

interface Stage {
  readonly world: World;
  readonly primary: Member;
}

/** Replays the primary's history on a witness. Returns false if the history is incomplete. */
export function repeatHistory({ primary, world }: Stage, observer: Observer): boolean {
  const { stream } = observer.lastSeenOf(primary);
  const { server } = primary;
  if (stream === undefined || server === undefined) return false;
  const path = pathTo({ stream, offset: server.replication.history.offset });
  if (path.some((position) => !position.stream.isWhole)) return false;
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
  return true;
}

function dataAfter(world: World, pieces: readonly Uint8Array[]): string {
  const machine = world.addMachine('witness');
  machine.clockSkewMs = -4 * dayMs;
  let witness: Server | undefined;
  startServer(machine.boot(), (server) => {
    witness = server;
  });
  world.runUntil(() => witness !== undefined, limitUs);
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
  if (witness === undefined || !isDone) return 'none';
  return dataOf(witness.engine.keyspace).word;
}
