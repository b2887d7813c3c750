/** Runs the command-line tools over TLS, whose implementation differs between runtimes. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { rootCertificates } from 'node:tls';
import { shippedProgram } from '../../scripts/bundle.ts';
import { certificate } from '../../src/platforms/node/tls.testing.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory, startServer } from '../system/program.ts';
import type { Installed } from './installed.ts';

const program = await shippedProgram('starling');
const authority = certificate('authority.crt');

export async function useTools(t: TestContext, { words }: Installed): Promise<void> {
  const run = (...args: string[]): Promise<string> =>
    new Promise((done) => {
      execFile(words[0], [...words.slice(1), program, ...args], (_, out, errors) =>
        done(out + errors),
      );
    });
  const ports = [await freePort(), await freePort()];
  for (const port of ports) {
    await startServer(t, [
      ...['--tls-port', `${port}`, '--tls-auth-clients', 'no'],
      ...[
        '--tls-cert-file',
        certificate('server.crt'),
        '--tls-key-file',
        certificate('server.key'),
      ],
      // The certificate is for localhost and 127.0.0.1.
      ...['--bind', '127.0.0.1', '127.0.0.2', '--protected-mode', 'no'],
    ]);
    const tls = ['-p', `${port}`, '--tls', '--cacert', authority];
    assert.equal(await run('cli', ...tls, '--sni', '127.0.0.1', 'SET', 'k', 'v'), 'OK\n');
  }
  const urls = ports.map((port) => `rediss://127.0.0.2:${port}`);
  assert.match(await run('compare', ...urls, '--cacert', authority), /No differences found/);
  const bundle = join(scratchDirectory(t), 'system.crt');
  writeFileSync(bundle, [...rootCertificates, readFileSync(authority)].join('\n'));
  assert.match(await run('doctor', urls[0], '--cacert', bundle), /not for 127.0.0.2/);
}
