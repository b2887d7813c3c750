/** Upgrades a Raft group from a release of version 1 and takes it back, with real processes. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { shippedProgram } from '../../scripts/bundle.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { until, untilDespiteErrors } from '../until.ts';
import { Wire, type Words } from './differential/wire.ts';

const released = process.env.STARLING_RELEASED_RAFT_1 ?? '';
const skip = released === '' && 'STARLING_RELEASED_RAFT_1 is not set';
const current = skip ? '' : await shippedProgram('starling-server');
const writePauseMs = 20;

class Member {
  readonly address: string;
  log = '';
  readonly #directory: string;
  readonly #args: readonly string[];
  #child: ChildProcess | undefined;

  constructor(t: TestContext, port: number, ports: readonly number[]) {
    t.after(() => this.#child?.kill('SIGKILL'));
    this.address = `127.0.0.1:${port}`;
    this.#directory = scratchDirectory(t);
    this.#args = [
      ...['--port', `${port}`, '--bind', '127.0.0.1', '--unixsocket', 'socket'],
      ...['--enable-debug-command', 'yes', '--raft-election-timeout', '3000'],
      // Members take snapshots all the time, so each release reads those of the other.
      ...['--raft-log-size', '16kb', '--raft-members', ...ports.map((one) => `127.0.0.1:${one}`)],
    ];
  }

  start(program: string): ChildProcess {
    this.log = '';
    this.#child = spawn(process.execPath, [program, ...this.#args], { cwd: this.#directory });
    this.#child.stdout?.on('data', (bytes) => {
      this.log += bytes;
    });
    return this.#child;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const ended = once(this.#child as ChildProcess, 'exit');
    this.#child?.kill(signal);
    await ended;
  }

  wipe(): void {
    rmSync(join(this.#directory, 'raft'), { recursive: true });
  }

  /** Returns the last command's raw reply. */
  async run(...commands: readonly Words[]): Promise<string> {
    const wire = await Wire.open(join(this.#directory, 'socket'));
    try {
      wire.send(commands);
      return (await wire.take(commands.length))[commands.length - 1].raw;
    } finally {
      wire.close();
    }
  }
}

/** Appends numbers to a list through all members, and never repeats one. */
class Writer {
  readonly acknowledged: string[] = [];
  #isStopped = false;
  readonly #loops: Promise<void>[];

  constructor(members: readonly Member[]) {
    let count = 0;
    this.#loops = members.map(async (member) => {
      while (!this.#isStopped) {
        const token = `t${++count}`;
        const reply = await member.run(['RPUSH', 'list', token]).catch(() => '');
        if (reply.startsWith(':')) this.acknowledged.push(token);
        await setTimeout(writePauseMs);
      }
    });
  }

  async advance(): Promise<void> {
    const wanted = this.acknowledged.length + 30;
    await until('writes succeed', () => this.acknowledged.length >= wanted);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }
}

async function allMatch(members: readonly Member[], words: Words, pattern: RegExp): Promise<void> {
  for (const member of members) {
    await untilDespiteErrors(`${member.address} answers ${words} with ${pattern}`, async () =>
      pattern.test(await member.run(words)),
    );
  }
}

function whole(members: readonly Member[]): Promise<void> {
  return allMatch(members, ['INFO', 'raft'], /state:ok.*members:3.*voters:3(.*state=up){3}/s);
}

/** A count-min sketch of one counter in encoding version 1, without a checksum. */
function sketchPayload(cellBytes: number): string {
  const id = '\x81\x08\xc4\xa4\xf9\x36\x0f\x10\x01';
  const size = String.fromCharCode(cellBytes);
  const fields = `\x02\x01\x02\x01\x02\x00\x02${size}\x05${size}${'\0'.repeat(cellBytes)}`;
  return `\x07${id}${fields}\0\x0b${'\0'.repeat(9)}`;
}

/** Sends this release's new writes to its leader, while the earlier release follows. */
async function writeNewSyntax(leader: Member, members: readonly Member[]): Promise<void> {
  const run = (...lines: readonly string[]): Promise<string> =>
    leader.run(...lines.map((line) => line.split(' ')));
  const refused = /needs RAFT UPGRADE first/;
  await run('CMS.INITBYDIM cms 9 2', 'CMS.INCRBY cms a 5', 'ZADD from 1 a 2 b 3 c');
  assert.match(await run('CMS.INITBYDIM small 9 2 CELL_SIZE 1'), refused);
  assert.match(await run('MULTI', 'CMS.INCRBY cms a -1', 'EXEC'), refused);
  assert.match(await leader.run(['RESTORE', 'small', '0', sketchPayload(1)]), refused);
  assert.equal(await leader.run(['RESTORE', 'usual', '0', sketchPayload(4)]), '+OK\r\n');
  await run(
    'ZMOVEMEMBER from to NX MEMBERS 1 a',
    'MULTI',
    'ZMOVEMEMBER from to MEMBERS 1 b',
    'EXEC',
  );
  await run("EVAL return(redis.call('ZMOVEMEMBER','from','to','MEMBERS',1,'c')) 0");
  await run('SADDEX set EX 9999 MEMBERS 2 a b', 'SMOVE set moved a', 'SUNIONSTORE both set moved');
  await run('SORT both ALPHA STORE sorted', 'XADD s 1 f v', 'XGROUP CREATE s g 0');
  await run('XREADGROUP GROUP g c STREAMS s >', 'XREADGROUP GROUP g c STREAMS s 0', 'XDEL s 1');
  assert.match(await run('XNACK s g FAIL IDS 1 1-0'), refused);
  // With IDMP and without member TTLs, snapshots have the RDB version in which this value has a
  // new encoding.
  await run('DEL set moved both');
  await run(`XADD boundary IDMP p 1 * f ${'x'.repeat(16_378)}`, 'SET written yes');
  for (const member of members) {
    await until('the writes are applied', async () =>
      (await member.run(['READONLY'], ['GET', 'written'])).includes('yes'),
    );
    assert.equal(await member.run(['READONLY'], ['ZCARD', 'to']), ':3\r\n');
    assert.doesNotMatch(member.log, /Can't apply the Raft log/);
  }
}

test('a group is upgraded, taken back and upgraded for good under writes', { skip }, async (t) => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const members = ports.map((port) => new Member(t, port, ports));
  const [a, b, c] = members;
  for (const member of members) member.start(released);
  await whole(members);
  const writer = new Writer(members);
  t.after(() => writer.stop());
  let step = 0;
  /** Restarts the member, lets it lead, and changes settings through another member. */
  const replace = async (member: Member, program: string, wipes = false): Promise<void> => {
    await member.stop(step % 3 === 1 ? 'SIGKILL' : 'SIGTERM');
    if (wipes) member.wipe();
    member.start(program);
    await whole(members);
    await allMatch([member], ['RAFT', 'TRANSFER', member.address], /^\+OK/);
    const other = members[(members.indexOf(member) + 1) % 3];
    step++;
    const reply = await other.run(
      ['ACL', 'DELUSER', 'app'],
      ['ACL', 'SETUSER', 'app', 'on', `>p${step}`, '+@all'],
      ['CONFIG', 'SET', 'hash-max-listpack-entries', `${step}`],
      ['SET', 'filler', 'x'.repeat(20_000)],
    );
    assert.equal(reply, '+OK\r\n');
    await writer.advance();
    await allMatch(members, ['CONFIG', 'GET', 'hash-max-listpack-entries'], RegExp(`\n${step}\r`));
    await allMatch(members, ['AUTH', 'app', `p${step}`], /^\+OK/);
  };

  await replace(a, current);
  assert.match(await a.run(['RAFT', 'UPGRADE']), /runs an earlier release|is down|catching up/);
  await writeNewSyntax(a, members);
  await replace(b, current);
  await replace(c, current);
  await allMatch(members, ['INFO', 'raft'], /raft_version:1\s+raft_version_possible:2/);

  await replace(a, released);
  // The earlier release also joins from a snapshot of this one.
  await allMatch([c], ['RAFT', 'TRANSFER', c.address], /^\+OK/);
  await replace(b, released, true);
  await replace(c, released);

  for (const member of members) await replace(member, current);
  await allMatch([b], ['RAFT', 'UPGRADE'], /^\+OK/);
  await allMatch(members, ['INFO', 'raft'], /raft_version:2/);
  await a.stop();
  assert.deepEqual(await once(a.start(released), 'close'), [1, null]);
  assert.match(a.log, /has format version 2; upgrade Starling/);
  a.start(current);
  await whole(members);
  await writer.advance();
  await writer.stop();

  const list = (await a.run(['LRANGE', 'list', '0', '-1'])).match(/t\d+/g) ?? [];
  const stored = new Set<string>(list);
  assert.equal(stored.size, list.length);
  assert.deepEqual(
    writer.acknowledged.filter((token) => !stored.has(token)),
    [],
  );
  await until('all members have the same data', async () => {
    const digests = await Promise.all(members.map((member) => member.run(['DEBUG', 'DIGEST'])));
    return new Set(digests).size === 1 && digests[0].startsWith('+');
  });
});
