/**
 * Tests the probe that checks Node's internal socket API before it is used. The tests give the
 * probe internals that exist but behave differently than expected.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { Connection, Listening } from '../../../common/platform/network.ts';
import { onWindows } from '../working-directory.ts';
import { nodeNetwork } from './network.ts';
import { findSocketInternals, type SocketInternals } from './socket-internals.ts';
import { whenProbed } from './socket-internals-probe.ts';

type Parts = Record<string, unknown>;
type Change = (parts: Parts) => Parts;

/** Returns the internal socket API with one binding altered. */
function changedInternals(t: TestContext, group: string, change: Change): SocketInternals {
  const node = process as unknown as { binding: (name: string) => Parts };
  const { binding } = node;
  t.after(() => Object.assign(node, { binding }));
  node.binding = (name) => {
    const parts = binding.call(process, name);
    return name === group ? change(parts) : parts;
  };
  const internals = findSocketInternals();
  assert.ok(internals !== undefined, 'all parts are there');
  return internals;
}

const areGood = (internals: SocketInternals): Promise<boolean> =>
  new Promise((onVerdict) => void whenProbed(internals, onVerdict));

const changes: Readonly<Record<string, readonly [group: string, change: Change]>> = {
  'the read length is stored elsewhere': [
    'stream_wrap',
    (parts) => ({ ...parts, kReadBytesOrError: parts.kBytesWritten }),
  ],
  'the pending-write flag is stored elsewhere': [
    'stream_wrap',
    (parts) => ({ ...parts, kLastWriteWasAsync: parts.kArrayBufferOffset }),
  ],
  'a write takes other arguments': [
    'tcp_wrap',
    (parts) => {
      const Tcp = parts.TCP as new (kind: number) => { writeBuffer(...words: unknown[]): number };
      class Changed extends Tcp {
        override writeBuffer(request: unknown, bytes: Uint8Array): number {
          return super.writeBuffer(request, bytes.subarray(1));
        }
      }
      return { ...parts, TCP: Changed };
    },
  ],
};

test('the socket internals of this Node pass the probe', {
  skip: onWindows && 'a socket takes no bytes there before it is connected',
}, async (t) => {
  assert.equal(await areGood(changedInternals(t, '', (parts) => parts)), true);
});

for (const [name, [group, change]] of Object.entries(changes)) {
  test(`${name}: documented sockets are used instead`, async (t) => {
    const internals = changedInternals(t, group, change);
    assert.equal(await areGood(internals), false);
    const network = nodeNetwork(internals);
    const accepted: Connection[] = [];
    const accept = (connection: Connection): void => {
      accepted.push(connection);
      connection.handler = {
        received: (bytes, end) => void connection.write(bytes.slice(0, end), 0, end),
        drained: () => {},
        closed: () => {},
      };
    };
    const at = { host: '127.0.0.1', port: 0, backlog: 1 };
    const listening = await new Promise<Listening>((done) => {
      network.listen(at, accept, (result) => done(result as Listening));
    });
    t.after(() => listening.close());
    const client = connect(listening.port, at.host);
    t.after(() => client.destroy());
    client.write('hello');
    const [received] = await once(client, 'data');
    assert.equal(String(received), 'hello');
    // A connection that used the internal socket API would have a file descriptor.
    assert.equal(accepted[0].descriptor, -1);
  });
}
