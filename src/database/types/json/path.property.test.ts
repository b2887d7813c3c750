/** Compares path evaluation with a naive one, and feeds damaged paths to every command. */
import assert from 'node:assert/strict';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { testEngine } from '../../engine/testing.ts';
import { jsonCommands } from './commands.ts';
import { type Model, modelText, mutated, pick, randomModel, randomName } from './testing.ts';

type NaiveStep = readonly [text: string, apply: (model: Model) => Model[]];

const children = (model: Model) => (typeof model === 'string' ? [] : [...model.values()]);
const elements = (model: Model) => (Array.isArray(model) ? model : []);
const descendants = (model: Model): Model[] => [model, ...children(model).flatMap(descendants)];

function members(model: Model, names: readonly string[]): Model[] {
  return names.flatMap((name) =>
    model instanceof Map && model.has(name) ? [model.get(name)!] : [],
  );
}

function randomStep(prng: Prng): NaiveStep {
  const names = [randomName(prng, 6), randomName(prng, 6)];
  const [a, b, stride] = [prng.below(12) - 4, prng.below(300) - 100, pick(prng, [1, 2, 80])];
  const isLarger = (model: Model) => typeof model === 'string' && Number(model) > a;
  const [text, apply] = pick<NaiveStep>(prng, [
    ['[*]', children],
    [`[${names.join(', ')}]`, (model) => members(model, names)],
    [
      `[${a},${b}]`,
      (model) =>
        [a, b].map((i) => elements(model).at(i)).filter((it): it is Model => it !== undefined),
    ],
    [
      `[${a}:${b}:${stride}]`,
      (model) =>
        elements(model)
          .slice(a, b)
          .filter((_, i) => i % stride === 0),
    ],
    [
      `[?(@>${a} || @=="a,b")]`,
      (model) => children(model).filter((it) => isLarger(it) || it === '"a,b"'),
    ],
    [
      `[?@.* > ${a} && @[0]]`,
      (model) => children(model).filter((it) => elements(it).some(isLarger)),
    ],
  ]);
  return prng.chance(0.3)
    ? [`..${text}`, (model) => descendants(model).flatMap(apply)]
    : [text, apply];
}

slowTest('paths select what a naive evaluation selects, in small and in large documents', () => {
  const prng = new Prng(1);
  const { run } = testEngine([jsonCommands]);
  let matched = 0;
  for (let round = 0; round < 30; round++) {
    const model = randomModel(prng, pick(prng, [30, 1000]));
    run('JSON.SET', 'k', '$', modelText(model));
    for (let query = 0; query < 30; query++) {
      const steps = Array.from({ length: 1 + prng.below(3) }, () => randomStep(prng));
      const path = `$${steps.map(([text]) => text).join('')}`;
      const expected = steps.reduce((models, [, apply]) => models.flatMap(apply), [model]);
      assert.equal(run('JSON.GET', 'k', path), modelText(expected), path);
      matched += Math.sign(expected.length);
    }
  }
  assert.ok(matched > 200);
});

slowTest('any path leaves a valid document, and an error leaves it unchanged', () => {
  const prng = new Prng(2);
  const { run } = testEngine([jsonCommands]);
  const commands = [
    ['SET', '[1,{"m1":2}]'],
    ['MERGE', '{"m1":null,"m2":[1]}'],
    ['DEL'],
    ['CLEAR'],
    ['TOGGLE'],
    ['NUMMULTBY', '3'],
    ['STRAPPEND', '"\\n"'],
    ['ARRINSERT', '-1', '[]'],
    ['ARRPOP', '0'],
    ['ARRTRIM', '1', '-2'],
    ['ARRINDEX', '[]'],
    ['OBJKEYS'],
    ['RESP'],
  ];
  let changes = 0;
  for (let round = 0; round < 2000; round++) {
    const before = modelText(randomModel(prng, round % 25 === 0 ? 600 : 20));
    run('JSON.SET', 'k', '$', before, ...(round % 3 === 0 ? ['FPHA', 'BF16'] : []));
    const stored = run('JSON.GET', 'k');
    const valid = `$${randomStep(prng)[0]}${pick(prng, ['', '..*', '[0,0]', '[?@=~"^s"]'])}`;
    const path = prng.chance(0.5) ? valid : mutated(prng, valid, '$@.[]()?*,:\'"\\=<!&|~-01 \xff');
    const [name, ...rest] = pick(prng, commands);
    const reply = run(`JSON.${name}`, 'k', path, ...rest);
    const after = run('JSON.GET', 'k');
    if (typeof reply === 'object' && reply !== null && 'error' in reply) {
      assert.doesNotMatch(reply.error, /internal|unexpected error/i, path);
      assert.equal(after, stored, path);
    } else if (after !== stored && after !== null) {
      changes++;
      run('JSON.SET', 'copy', '$', String(after));
      assert.equal(run('JSON.GET', 'copy'), after, path);
    }
  }
  assert.ok(changes > 100);
});
