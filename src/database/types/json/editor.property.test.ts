/** Compares documents with a naive model while commands change them and their blocks move. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Relocator } from '../../../storage/memory/relocator.ts';
import { rootOf, setRoot } from '../../../storage/values/value.ts';
import { testEngine } from '../../engine/testing.ts';
import { jsonCommands } from './commands.ts';
import { jsonTag } from './tag.ts';
import { type Model, modelText, pick, randomModel, randomName } from './testing.ts';

type Run = ReturnType<typeof testEngine>['run'];

interface Target<T> {
  readonly run: Run;
  readonly prng: Prng;
  readonly path: string;
  readonly model: T;
}

function newValue(prng: Prng): Model {
  return randomModel(prng, pick(prng, [1, 1, 1, 1, 5, 20, 400]));
}

function merged(target: Model | undefined, patch: Model): Model {
  if (!(patch instanceof Map)) return patch;
  const result = target instanceof Map ? target : new Map<string, Model>();
  for (const [name, value] of patch) {
    if (value === 'null') result.delete(name);
    else result.set(name, merged(result.get(name), value));
  }
  return result;
}

const arrayChanges: readonly ((target: Target<Model[]>) => void)[] = [
  ({ model, path, prng, run }) => {
    const values = Array.from({ length: pick(prng, [1, 2, 60]) }, () => randomModel(prng, 3));
    const index = prng.chance(0.5) ? model.length : prng.below(model.length + 1);
    model.splice(index, 0, ...values);
    const reply = run('JSON.ARRINSERT', 'k', path, index, ...values.map(modelText));
    assert.deepEqual(reply, [model.length]);
  },
  ({ model, path, prng, run }) => {
    const length = model.push(newValue(prng));
    assert.deepEqual(run('JSON.ARRAPPEND', 'k', path, modelText(model[length - 1])), [length]);
  },
  ({ model, path, prng, run }) => {
    const index = prng.below(model.length + 1) - 1;
    const popped = model.splice(index, 1).map(modelText)[0] ?? null;
    assert.deepEqual(run('JSON.ARRPOP', 'k', path, index), [popped]);
  },
  ({ model, path, prng, run }) => {
    const start = prng.below(1 + (model.length >> 1));
    const stop = start + prng.below(model.length + 2);
    model.splice(0, model.length, ...model.slice(start, stop + 1));
    assert.deepEqual(run('JSON.ARRTRIM', 'k', path, start, stop), [model.length]);
  },
  ({ model, path, prng, run }) => {
    const [start, step] = [prng.below(model.length + 1), pick(prng, [1, 2, 3, 70])];
    const kept = model.filter((_, i) => i < start || (i - start) % step !== 0);
    assert.equal(run('JSON.DEL', 'k', `${path}[${start}::${step}]`), model.length - kept.length);
    model.splice(0, model.length, ...kept);
  },
  ({ model, path, prng, run }) => {
    if (model.length === 0) return;
    const [start, text] = [prng.below(model.length), `"${'y'.repeat(prng.below(90))}"`];
    model.fill(text, start, start + 100);
    assert.equal(run('JSON.SET', 'k', `${path}[${start}:${start + 100}]`, text), 'OK');
  },
  ({ model, path, prng, run }) => {
    if (model.length === 0) return;
    const index = prng.below(model.length);
    model[index] = newValue(prng);
    assert.equal(run('JSON.SET', 'k', `${path}[${index}]`, modelText(model[index])), 'OK');
  },
];

const objectChanges: readonly ((target: Target<Map<string, Model>>) => void)[] = [
  ({ model, path, prng, run }) => {
    for (let left = pick(prng, [1, 1, 80]); left > 0; left--) {
      const name = randomName(prng, model.size + 1);
      model.set(name, left === 1 ? newValue(prng) : randomModel(prng, 2));
      assert.equal(run('JSON.SET', 'k', `${path}[${name}]`, modelText(model.get(name)!)), 'OK');
    }
  },
  ({ model, path, prng, run }) => {
    const share = pick(prng, [0.02, 0.3, 0.95]);
    const names = ['"none"', ...[...model.keys()].filter(() => prng.chance(share))];
    for (const name of names) model.delete(name);
    assert.equal(run('JSON.DEL', 'k', `${path}[${names.join()}]`), names.length - 1);
  },
  ({ model, path, prng, run }) => {
    const names = Array.from({ length: 6 }, () => randomName(prng, model.size + 1));
    const patch = new Map(names.map((name) => [name, prng.chance(0.3) ? 'null' : newValue(prng)]));
    assert.equal(run('JSON.MERGE', 'k', path, modelText(patch)), 'OK');
    merged(model, patch);
  },
  ({ model, path, prng, run }) => {
    if (model.size === 0) return;
    const text = `"${'z'.repeat(prng.below(200))}"`;
    for (const name of model.keys()) model.set(name, text);
    assert.equal(run('JSON.SET', 'k', `${path}.*`, text), 'OK');
  },
];

function changeSomewhere(target: Target<Model[] | Map<string, Model>>): void {
  const { model, path, prng, run } = target;
  const [key, child] = pick(prng, [...model.entries(), [0, '']] as [number | string, Model][]);
  if (child !== '') assert.equal(run('JSON.GET', 'k', `${path}[${key}]`), `[${modelText(child)}]`);
  if (typeof child !== 'string' && prng.chance(0.5)) {
    changeSomewhere({ ...target, path: `${path}[${key}]`, model: child });
  } else if (Array.isArray(model)) {
    pick(prng, arrayChanges)({ ...target, model });
    assert.deepEqual(run('JSON.ARRLEN', 'k', path), [model.length]);
  } else {
    pick(prng, objectChanges)({ ...target, model });
    assert.deepEqual(run('JSON.OBJLEN', 'k', path), [model.size]);
  }
}

for (let seed = 1; seed <= Number(process.env.SEEDS ?? repetitions(6)); seed++) {
  test(`a document agrees with the model, and frees all of its blocks (seed ${seed})`, () => {
    const prng = new Prng(seed);
    const { keyspace, run } = testEngine([jsonCommands]);
    const { arena, values } = keyspace;
    const store = values.store(jsonTag);
    const top = [randomModel(prng, pick(prng, [10, 1500]))];
    const model = seed % 2 === 0 ? top : new Map([['"top"', top]]);
    run('JSON.SET', 'k', '$', `{"root":${modelText(model)}}`);
    const ref = keyspace.databases[0].find(latin1Bytes('k'), 0, 1);
    const otherBytes = arena.usedBytes - store.bytesUsed(ref);
    arena.compaction.mustMove = () => true;
    const mover = new Relocator(arena);
    const locateRoot = () => {
      setRoot(arena, ref, mover.move(rootOf(arena, ref)));
      return rootOf(arena, ref);
    };
    let walk = store.defragment(locateRoot, mover);
    for (let step = 0; step < 120; step++) {
      changeSomewhere({ run, prng, path: '$.root', model });
      mover.workLeft = 1 + prng.below(40);
      if (walk.next().done) walk = store.defragment(locateRoot, mover);
      const text = `{"root":${modelText(model)}}`;
      assert.equal(run('JSON.GET', 'k'), text);
      assert.equal(store.root(ref).textBytes, text.length);
      assert.equal(arena.usedBytes, otherBytes + store.bytesUsed(ref));
    }
    while (!store.freeSlice(ref, 2));
    assert.equal(arena.usedBytes, otherBytes);
  });
}

test('one walk of the defragmenter moves every block, however often it is suspended', () => {
  const { keyspace, run } = testEngine([jsonCommands]);
  const { arena, values } = keyspace;
  const members = Array.from({ length: 300 }, (_, i) => `"member ${i}":${i}`).join();
  run('JSON.SET', 'k', '$', `[{${members}},[{${members}},"${'x'.repeat(3000)}"]]`);
  const ref = keyspace.databases[0].find(latin1Bytes('k'), 0, 1);
  const root = rootOf(arena, ref);
  let movedBytes = arena.sizeOf(root);
  const moved = new Set<number>();
  const mover = new (class extends Relocator {
    override copy(block: number): number {
      if (!moved.has(block)) movedBytes += arena.sizeOf(block);
      moved.add(block);
      return block;
    }
  })(arena);
  const suspensions = [...values.store(jsonTag).defragment(() => root, mover)];
  assert.ok(suspensions.length > 10);
  assert.equal(movedBytes, values.store(jsonTag).bytesUsed(ref));
});
