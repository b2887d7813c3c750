/**
 * A server that answers every request with `+OK`, to measure what Node.js and the kernel cost. Like
 * Starling without direct sockets, it uses Node's internal socket API. It parses nothing: it counts
 * the asterisks in its input, so no argument may contain one.
 *
 *   node bench/harness/node-stub.ts --port PORT
 */

import { Failure } from '../../src/common/platform/failure.ts';
import type { Connection } from '../../src/common/platform/network.ts';
import { nodeNetwork } from '../../src/platforms/node/network/network.ts';
import { findSocketInternals } from '../../src/platforms/node/network/socket-internals.ts';

const ok = '+OK\r\n';
const replies = Buffer.from(ok.repeat(10_000));
const asterisk = 0x2a;
const dollar = 0x24;
let connections = 0;

function accepted(connection: Connection): void {
  // The harness first checks that the server is up, and expects its last argument back.
  const isProbe = connections++ === 0;
  const received = (bytes: Uint8Array, length: number): void => {
    let count = 0;
    for (let at = 0; at < length; at++) if (bytes[at] === asterisk) count++;
    connection.write(replies, 0, count * ok.length);
    if (isProbe) connection.write(bytes, bytes.lastIndexOf(dollar, length - 1), length);
  };
  connection.handler = { received, drained() {}, closed() {} };
}

const port = Number(process.argv[process.argv.indexOf('--port') + 1]);
const address = { host: '127.0.0.1', port, backlog: 511 };
nodeNetwork(findSocketInternals()).listen(address, accepted, (result) => {
  if (result instanceof Failure) throw new Error(result.message);
});
