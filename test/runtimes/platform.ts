/**
 * Runs the tests of the real platform layer (conformance suites and unit tests) on Bun and Deno,
 * and lists the expected failures.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Installed } from './installed.ts';
import { platformDirectory, platformTestFiles } from './platform-files.ts';

const limit = { timeout: 240_000 };

/** Other runtimes lack Node's internal socket API, and use the documented sockets instead. */
const internals = [
  'each address of a name has time for a retransmitted SYN',
  'a write takes other arguments: documented sockets are used instead',
  'the socket internals of this Node pass the probe',
  'the read length is stored elsewhere: documented sockets are used instead',
  'this version of Node has all socket internals',
  'the pending-write flag is stored elsewhere: documented sockets are used instead',
];

/** Only Node uses a code cache. */
const codeCache = [
  'a damaged cache is not used, and is replaced',
  'a relative XDG_CACHE_HOME is ignored',
  'a year of weekly upgrades leaves eight caches',
];

const failing: Readonly<Record<string, readonly string[]>> = {
  Bun: [
    ...internals,
    ...codeCache,
    // Bun lacks ChaCha20-Poly1305, the cipher that encrypts backups.
    'a file written by age is decrypted with either key',
    'post-quantum and plugin identities in a file do not hide its X25519 keys',
    'pieces are encrypted in order, and modified or truncated data is refused',
    'an invalid key, an invalid file or the wrong key gives a Failure',
  ],
  Deno: [
    ...internals,
    ...codeCache,
    // Deno binds `::` for IPv4 too. The compatibility page says so.
    'IPv6 and IPv4 can listen separately on one port',
    // Deno cannot read a socket's descriptor. The known faults say so.
    ...['with socket internals', 'documented sockets'].flatMap((network) =>
      [
        'input is received after a write has failed',
        'input is received after a batched write has failed',
        'input is received after a pending write has failed',
        'input that was read in a batch comes first',
      ].map((title) => `node network, ${network}: ${title} (10)`),
    ),
    // The tests start a process with Node's options.
    'a callback that throws at the end of a turn does not prevent the others',
    'without a file all lines go to standard output before the process exits',
    'a directory of a container image is the same after the first write',
    // The tests replace built-in functions, which this runtime does not support.
    'a failed fsync of a directory is reported',
    ...['EBADF', 'EINVAL', 'EISDIR', 'EPERM'].map(
      (code) => `a directory that does not support fsync (${code}) is skipped`,
    ),
    'a thread keeps working if the kernel does not report its CPU time',
  ],
};

const testWords: Readonly<Record<string, readonly string[]>> = {
  // Raise Bun's timeout. If a test times out and then fails, Bun blames a later test for the
  // failure.
  Bun: ['test', '--timeout', '20000'],
  Deno: ['test', '--allow-all', '--no-check'],
};

export async function platformTests(t: TestContext, { name, words }: Installed): Promise<void> {
  await t.test(`${name}: the platform's tests`, limit, async () => {
    const files = platformTestFiles().map((file) => join(platformDirectory, file));
    const [program] = words;
    const args = [...testWords[name], ...files];
    const output = await outputOf(program, args);
    const lines = output.matchAll(/^(?:\(fail\) (.*) \[[\d.]+m?s\]|(.*) \.\.\. FAILED \(.*)$/gm);
    const failed = new Set([...lines].map(([, bun, deno]) => bun ?? deno));
    // Some of the expected failures occasionally pass.
    const unknown = [...failed].filter((test) => !failing[name].includes(test));
    assert.deepEqual(unknown, [], output);
    assert.match(output, /^\s*[1-9]\d\d\b|\b1\d\d passed/m, output.slice(-2000));
  });
}

function outputOf(program: string, args: readonly string[]): Promise<string> {
  const env = { ...process.env, NO_COLOR: '1', NODE_TEST_CONTEXT: undefined };
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  }
  return new Promise((done) => child.once('close', () => done(output)));
}
