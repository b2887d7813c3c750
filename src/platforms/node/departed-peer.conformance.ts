/** Conformance tests for a Unix socket whose peer has gone: invariant (10) in `network.ts`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { pattern, send, Witness } from '../../common/platform/network.conformance.ts';
import type { Connection, Listening } from '../../common/platform/network.ts';
import {
  type MakeTrial,
  on,
  success,
  type Trial,
} from '../../common/platform/trial.conformance.ts';

/** More than a first read, and less than what a paused `net.Socket` reads ahead. */
const input = pattern(40_000);
const skip = process.platform !== 'linux' && 'the socket must hold 40 KB';

export function departedPeerConformance(name: string, make: MakeTrial): void {
  const define = (title: string, body: (trial: Trial) => Promise<void>): void => {
    test(`${name}: ${title} (10)`, { skip }, on(make, body));
  };

  define('input is received after a write has failed', async (trial) => {
    const departed = await depart(trial, () => {});
    send(departed.connection, 'anybody?');
    await expectInput(trial, departed);
  });

  define('input is received after a batched write has failed', async (trial) => {
    const departed = await depart(trial, () => {});
    trial.platform.network.batchWrites(() => send(departed.connection, 'anybody?'));
    await expectInput(trial, departed);
  });

  define('input is received after a pending write has failed', async (trial) => {
    const departed = await depart(trial, (connection) => {
      assert.equal(connection.write(new Uint8Array(1 << 20), 0, 1 << 20), false);
    });
    await expectInput(trial, departed);
  });

  define('input that was read in a batch comes first', async (trial) => {
    const all = [await depart(trial, () => {}), await depart(trial, () => {})];
    for (const { connection, witness } of all) {
      witness.onReceived = (bytes, end) => {
        for (const byte of bytes.subarray(0, end)) witness.bytes.push(byte);
        for (const other of all) send(other.connection, 'anybody?');
      };
      connection.resume();
    }
    for (const departed of all) await expectInput(trial, departed);
  });

  define('nothing is received after end', async (trial) => {
    const { connection, witness } = await depart(trial, () => {});
    send(connection, 'anybody?');
    connection.end();
    await trial.until(() => witness.isClosed);
    assert.equal(witness.bytes.length, 0);
  });
}

interface Departed {
  readonly connection: Connection;
  readonly witness: Witness;
}

/** Returns a paused connection whose peer has sent `input` and closed without reading. */
async function depart(trial: Trial, before: (connection: Connection) => void): Promise<Departed> {
  const path = `${trial.directory}/socket`;
  const witness = Object.assign(new Witness(), { finished: () => assert.fail('half-open') });
  const connections: Connection[] = [];
  const accepted = (connection: Connection): void => {
    connection.handler = witness;
    connection.pause();
    connections.push(connection);
  };
  const { close } = await success<Listening>(trial, (done) =>
    trial.platform.network.listen({ path, backlog: 8 }, accepted, done),
  );
  const peer = connect(path).pause();
  await trial.until(() => connections.length === 1);
  close();
  const [connection] = connections;
  before(connection);
  await new Promise((written) => peer.write(input, written));
  await once(peer.destroy(), 'close');
  return { connection, witness };
}

async function expectInput(trial: Trial, { witness }: Departed): Promise<void> {
  await trial.until(() => witness.isClosed);
  assert.ok(Buffer.from(witness.bytes).equals(input), `received ${witness.bytes.length} bytes`);
  assert.notEqual(witness.reasons[0], '');
}
