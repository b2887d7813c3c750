/** Runs the conformance suite for locks, and tests locks that other processes hold. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import { locksConformance } from '../../../common/platform/locks.conformance.ts';
import { answerAgeUsMax, type Lock, lockedCode } from '../../../common/platform/locks.ts';
import { codeOf, succeeded } from '../../../common/platform/trial.conformance.ts';
import { nodeTrial } from '../trial.conformance.ts';
import { nodeLocks } from './locks.ts';

locksConformance('node locks', () => nodeTrial({}));

const locks = nodeLocks();
const onNode = { skip: ('bun' in process.versions || 'deno' in process.versions) && 'needs Node' };
const onUnix = { skip: onNode.skip || (process.platform === 'win32' && 'needs signals') };
const onLinux = { skip: onNode.skip || (process.platform !== 'linux' && 'needs Linux') };

function lockPath(t: TestContext): string {
  const trial = nodeTrial({});
  t.after(() => trial.close());
  return join(trial.directory, 'a.lock');
}

/** Starts a process that tries to take the lock whenever it receives a message. */
async function contender(t: TestContext, path: string): Promise<ChildProcess> {
  const module = JSON.stringify(new URL('./locks.ts', import.meta.url));
  const program = `import(${module}).then((made) => {
    process.on('message', () => {
      made.nodeLocks().take(process.argv[1], 'child', (lock) => process.send(lock.code ?? 'held'));
    });
    process.send('ready');
  });`;
  const child = spawn(process.execPath, ['-e', program, path], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  t.after(() => child.kill('SIGKILL'));
  await once(child, 'message');
  return child;
}

async function contend(child: ChildProcess): Promise<string> {
  child.send('take');
  return (await once(child, 'message'))[0];
}

async function kill(child: ChildProcess): Promise<void> {
  child.kill('SIGKILL');
  await once(child, 'exit');
}

test('exactly one of several processes takes the lock of a killed holder', onUnix, async (t) => {
  const path = lockPath(t);
  let children = await Promise.all(Array.from({ length: 6 }, () => contender(t, path)));
  while (children.length > 0) {
    const results = await Promise.all(children.map(contend));
    const refusals = Array.from(children.slice(1), () => lockedCode);
    assert.deepEqual(results.toSorted(), [...refusals, 'held']);
    const holder = children[results.indexOf('held')];
    await kill(holder);
    children = children.filter((child) => child !== holder);
  }
  succeeded(locks.takeNow(path, '')).release();
  assert.deepEqual(readdirSync(join(path, '..')), []);
});

test('a paused holder keeps its lock, even when its backlog is full', onLinux, async (t) => {
  const path = lockPath(t);
  const holder = await contender(t, path);
  assert.equal(await contend(holder), 'held');
  holder.kill('SIGSTOP');
  const socket = join(path, readdirSync(path).sort()[0]);
  let refusal: unknown;
  while (refusal === undefined) {
    const client = connect(socket);
    await once(client, 'connect').catch(({ code }) => {
      refusal = code;
    });
    client.destroy();
  }
  assert.equal(refusal, 'EAGAIN');
  assert.equal(codeOf(locks.takeNow(path, '')), lockedCode);
  const result = await new Promise<Lock | Failure>((done) => locks.take(path, '', done));
  assert(result instanceof Failure);
  assert.match(result.message, new RegExp(`^process ${holder.pid} on .* \\(child\\)$`));
});

test('a holder whose lock was deleted knows it once its successor has waited (6)', onUnix, (t) => {
  const path = lockPath(t);
  const first = succeeded(locks.takeNow(path, 'first'));
  assert(first.isHeld(answerAgeUsMax));
  rmSync(path, { recursive: true });
  const second = succeeded(locks.takeNow(path, 'second'));
  second.outlastEarlierAnswers();
  assert.deepEqual([first.isHeld(answerAgeUsMax), second.isHeld(answerAgeUsMax)], [false, true]);
  second.release();
  assert(!second.isHeld(answerAgeUsMax));
  first.release();
});
