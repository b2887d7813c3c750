/**
 * Conformance tests for half-closed connections: invariant (9) in `network.ts`. A `Connection`
 * cannot half-close, so each platform supplies a peer that can.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectPattern, overfill, pattern, send, Witness } from './network.conformance.ts';
import type { Connection, ConnectionHandler, ConnectTo, Listening } from './network.ts';
import { type MakeTrial, on, success, type Trial } from './trial.conformance.ts';

export interface Peer extends Pick<Connection, 'write' | 'pause' | 'resume' | 'destroy'> {
  halfClose(): void;
}

export type ConnectPeer = (trial: Trial, to: ConnectTo, own: ConnectionHandler) => Promise<Peer>;

/** A handler that keeps its connection half-open. */
class HalfOpenWitness extends Witness {
  /** For each call of `finished`, the text that had been received. */
  readonly finishes: string[] = [];

  finished(): void {
    assert.equal(this.isClosed, false);
    this.finishes.push(this.text);
  }
}

interface Ends<Handler> {
  readonly trial: Trial;
  readonly peer: Peer;
  readonly peerWitness: Witness;
  readonly connection: Connection;
  readonly witness: Handler;
}

/** Defines a test that must end with both sides closed, and runs it over TCP and a Unix socket. */
type Define = <Handler extends Witness>(
  title: string,
  kind: new () => Handler,
  body: (ends: Ends<Handler>) => Promise<void>,
) => void;

export function halfCloseConformance(name: string, make: MakeTrial, connect: ConnectPeer): void {
  const define: Define = (title, kind, body) => {
    const run = async (trial: Trial, at: ConnectTo): Promise<void> => {
      const [witness, peerWitness] = [new kind(), new Witness()];
      const connections: Connection[] = [];
      const accepted = (connection: Connection): void => {
        connection.handler = witness;
        connections.push(connection);
      };
      const { close, port } = await success<Listening>(trial, (done) =>
        trial.platform.network.listen({ ...at, backlog: 511 }, accepted, done),
      );
      const peer = await connect(trial, 'path' in at ? at : { ...at, port }, peerWitness);
      await trial.until(() => connections.length === 1);
      close();
      const [connection] = connections;
      try {
        await body({ trial, peer, peerWitness, connection, witness });
        await trial.until(() => witness.isClosed && peerWitness.isClosed);
        assert.equal(witness.reasons.length, 1);
      } finally {
        peer.destroy();
        connection.destroy();
      }
    };
    test(
      `${name}: ${title} (9)`,
      on(make, async (trial) => {
        await run(trial, { host: '127.0.0.1', port: 0 });
        // A Windows pipe cannot be half-closed.
        if (trial.isWindows !== true) await run(trial, { path: `${trial.directory}/socket` });
      }),
    );
  };
  stayingOpen(define);
  closing(define);
}

async function halfClose({ peer, trial, witness }: Ends<HalfOpenWitness>): Promise<void> {
  send(peer, 'request');
  peer.halfClose();
  await trial.until(() => witness.finishes.length > 0);
}

function stayingOpen(define: Define): void {
  define('a half-closed connection stays open for writing', HalfOpenWitness, async (ends) => {
    const { connection, peerWitness, trial, witness } = ends;
    await halfClose(ends);
    for (let count = 1; count <= 5; count++) {
      connection.pause();
      connection.resume();
      send(connection, 'x');
      await trial.until(() => peerWitness.bytes.length === count);
    }
    assert.deepEqual([witness.finishes, witness.reasons], [['request'], []]);
    connection.end();
  });

  define('a slow peer that has half-closed gets all output', HalfOpenWitness, async (ends) => {
    const { connection, peer, peerWitness, trial, witness } = ends;
    const all = pattern(8 << 20);
    const seen = expectPattern(peerWitness);
    const last = all.length - 100_000;
    peer.pause();
    overfill(trial, connection, all.subarray(0, last));
    await halfClose(ends);
    peer.resume();
    await trial.until(() => witness.drains === 1);
    connection.write(all, last, all.length);
    connection.end();
    await trial.until(() => peerWitness.isClosed && witness.isClosed);
    assert.deepEqual([seen.count, witness.reasons], [all.length, ['']]);
  });

  define('finished follows the data of a paused connection', HalfOpenWitness, async (ends) => {
    const { connection, peer, peerWitness, trial, witness } = ends;
    connection.pause();
    send(peer, 'request');
    peer.halfClose();
    send(connection, 'x');
    await trial.until(() => peerWitness.text === 'x');
    assert.deepEqual(witness.finishes, []);
    connection.resume();
    await trial.until(() => witness.finishes.length > 0);
    assert.deepEqual(witness.finishes, ['request']);
    connection.destroy();
  });
}

function closing(define: Define): void {
  define('a half-close closes a handler without finished', Witness, async (ends) => {
    const { peer, trial, witness } = ends;
    send(peer, 'request');
    peer.halfClose();
    await trial.until(() => witness.isClosed);
    assert.deepEqual([witness.text, witness.reasons], ['request', ['']]);
  });

  define('a failed write closes a half-open connection', HalfOpenWitness, async (ends) => {
    const { connection, peer, peerWitness, trial, witness } = ends;
    await halfClose(ends);
    peer.destroy();
    await trial.until(() => peerWitness.isClosed);
    const write = (): void => {
      if (witness.isClosed) return;
      send(connection, 'anybody?');
      trial.platform.clock.soon(write);
    };
    write();
  });

  define('pending output fails if a half-closed peer goes away', HalfOpenWitness, async (ends) => {
    const { connection, peer, trial } = ends;
    peer.pause();
    await halfClose(ends);
    overfill(trial, connection, new Uint8Array(16 << 20));
    peer.destroy();
  });
}
