/** `hide-user-data-from-log`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../common/base/bytes.ts';
import { encodeRequest } from '../common/resp/request-writer.ts';
import { putFile, SimServer } from '../platforms/sim/testing.ts';
import { crashReport } from './crash-report.ts';

/** Each scenario makes a server log something that contains the word `secret`. */
const scenarios: Readonly<Record<string, (server: SimServer, args: string[]) => void>> = {
  'the name of a client': (server, args) => {
    server.start(args);
    assert(server.isReady());
    server.ask('CLIENT', 'SETNAME', 'secret');
    assert.match(String(server.ask('CLIENT', 'LIST')), /name=secret/);
    server.ask('REPLICAOF', '127.0.0.1', 1);
  },
  'an oversized request': (server, args) => {
    server.start([...args, '--client-query-buffer-limit', '1mb']);
    assert(server.isReady());
    server.ask('SET', 'secret', new Uint8Array(1_200_000));
  },
  'the arguments in a crash report': (server, args) => {
    server.start(args);
    assert(server.isReady());
    const running = server.server!;
    const { engine } = running;
    const { keyChanged } = engine;
    engine.keyChanged = (...change) => {
      server.machine.lines.push(...crashReport(running, 'an error'));
      keyChanged.apply(engine, change);
    };
    server.ask('SET', 'secret', 'secret');
  },
  'an error during an AOF replay': (server, args) => {
    const request = encodeRequest(['XCLAIM', 'secret', 'group', 'consumer', 0, 1]);
    server.start([...args, '--appendonly', 'yes'], (platform) =>
      putFile(platform, '/appendonly.aof', request),
    );
    server.isReady();
  },
  'a damaged key in an RDB file': (server, args) => {
    const file = latin1Bytes(`REDIS0011\x10\x06secret\x03abc\xff${'\0'.repeat(8)}`);
    server.start(args, (platform) => putFile(platform, '/dump.rdb', file));
    assert(!server.isReady());
  },
};

for (const [name, run] of Object.entries(scenarios)) {
  test(`hide-user-data-from-log hides ${name}`, () => {
    const [shown, hidden] = ['no', 'yes'].map((setting) => {
      const server = new SimServer(1);
      run(server, ['--hide-user-data-from-log', setting]);
      return server.machine.lines.join('\n');
    });
    assert.match(shown, /secret/);
    assert.doesNotMatch(hidden, /secret/);
    assert.match(hidden, /\*redacted\*/);
  });
}
