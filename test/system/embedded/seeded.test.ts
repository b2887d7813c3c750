/**
 * Three processes open, write, close, exit and are killed in a seeded order, and the directory is
 * deleted and restored under them. Every write appends its number to one list, so a lost, repeated
 * or reordered write shows. STARLING_PROPERTY_SEED selects the seed, and STARLING_KILLS the length.
 *
 * (1) Without a deletion, the list has every acknowledged write.
 * (2) A restored list is a prefix of that, up to at least the last orderly end of an owner.
 */
import assert from 'node:assert/strict';
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import { scratchDirectory } from '../program.ts';
import { Application } from './application.ts';

const seed = Number(process.env.STARLING_PROPERTY_SEED ?? 1);
const steps = 5 * Number(process.env.STARLING_KILLS ?? extent(3, 6));
const skip = process.platform === 'win32' && 'open files cannot be deleted';

class Actor {
  isOpen = false;
  readonly application: Application;

  constructor(t: TestContext, directory: string, options: object) {
    const code = `
      import { createInterface } from 'node:readline';
      let db;
      // A call rejects if it meets a takeover, and PING may be repeated.
      const ready = () => db.call('PING').catch(() => db.call('PING')).catch(() => db.call('PING'));
      const actions = {
        async open() {
          db = await open(directory, ${JSON.stringify(options)});
          db.on('error', () => {});
        },
        call: (...words) => ready().then(() => db.call(...words)),
        close: () => db.close(),
        owns: () => db.isOwner,
      };
      for await (const line of createInterface(process.stdin)) {
        const [name, ...args] = JSON.parse(line);
        console.log(JSON.stringify((await actions[name](...args)) ?? null));
      }`;
    this.application = new Application(t, directory, code);
  }

  async ask<Result>(...words: readonly unknown[]): Promise<Result> {
    this.application.child.stdin?.write(`${JSON.stringify(words)}\n`);
    return JSON.parse(await this.application.line());
  }
}

test(`nothing that was promised is lost, with seed ${seed}`, { skip }, async (t) => {
  const random = new Prng(seed);
  const [directory, backupTo] = [join(scratchDirectory(t), 'data'), scratchDirectory(t)];
  const actors: (Actor | undefined)[] = [];
  const history: string[] = [];
  let written: string[] = [];
  let backedUp = 0;
  let isRestoring = false;
  for (let step = 0; step < steps; step++) {
    const i = random.below(3);
    const options = { backupTo, restoreFrom: backupTo, inline: i > 0 };
    const actor = actors[i] ?? new Actor(t, directory, options);
    actors[i] = actor;
    if (!actor.isOpen) await actor.ask('open');
    actor.isOpen = true;
    const found = await actor.ask<string[]>('call', 'LRANGE', 'list', 0, -1);
    if (isRestoring) written = written.slice(0, Math.max(backedUp, found.length));
    isRestoring = false;
    assert.deepEqual(found, written, history.join(', '));
    await actor.ask('call', 'RPUSH', 'list', step);
    written.push(String(step));
    // Enough garbage for some runs to rewrite the AOF.
    if (random.chance(0.3)) await actor.ask('call', 'SET', 'filler', 'x'.repeat(200_000));
    const ends = ['stay', 'stay', 'close', 'close', 'close', 'exit', 'kill', 'kill', 'delete'];
    const end = step === steps - 2 ? 'delete' : ends[random.below(ends.length)];
    const isOwner = await actor.ask<boolean>('owns');
    history.push(`${i}${isOwner ? ' owns,' : ''} ${end}`);
    if (end === 'close') await actor.ask('close');
    else if (end === 'kill') await actor.application.kill();
    else if (end === 'exit') {
      actor.application.child.stdin?.end();
      assert.deepEqual([await actor.application.end(), actor.application.errors], [['0'], '']);
    } else if (end === 'delete') {
      // Deleting in place can fail while a takeover creates files.
      renameSync(directory, `${directory}.${step}`);
      rmSync(`${directory}.${step}`, { recursive: true });
      for (const one of actors) if (one !== undefined) one.isOpen = false;
      isRestoring = true;
    }
    if (isOwner && (end === 'close' || end === 'exit')) backedUp = written.length;
    if (end === 'close') actor.isOpen = false;
    if (end === 'kill' || end === 'exit') actors[i] = undefined;
  }
  assert(backedUp > 0, history.join(', '));
  await Promise.all(actors.map((actor) => actor?.application.kill()));
});
