/**
 * A restart image restores every type and every structure. If this test names a field, either save
 * it in its class's `save` and `restore`, or list it as transient in `image-fields.ts`.
 */
import assert from 'node:assert/strict';
import { type Runtime, Session } from 'node:inspector';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Prng } from '../../src/common/base/prng.ts';
import { catalogOf } from '../../src/database/types/search/catalog/catalog.ts';
import { imageArgs } from '../../src/platforms/sim/images.ts';
import { checkArena } from '../../src/storage/memory/testing.ts';
import { contentsOf } from './contents.ts';
import { commandsOf, schema, shapeOf } from './data.ts';
import { fields, foreignClasses } from './image-fields.ts';
import { drawRequest } from './requests.ts';
import { type Node, Stage } from './stage.ts';
import { table } from './table.ts';

const session = new Session();
session.connect();

function post<Result>(method: string, params: object): Result {
  let result: unknown;
  session.post(method, params, (error, answer) => {
    assert.ifError(error);
    result = answer;
  });
  return result as Result;
}

/** Returns an object's fields. Only the debugger can list the private ones. */
function fieldsOf(object: object): Map<string, unknown> {
  const exchange = globalThis as { inspected?: unknown };
  exchange.inspected = object;
  const { objectId } = post<Runtime.EvaluateReturnType>('Runtime.evaluate', {
    expression: 'inspected',
  }).result;
  const { privateProperties = [] } = post<{ privateProperties?: Runtime.PropertyDescriptor[] }>(
    'Runtime.getProperties',
    { objectId, ownProperties: true },
  );
  const hidden = privateProperties.filter(({ value }) => value !== undefined);
  post('Runtime.callFunctionOn', {
    objectId,
    functionDeclaration: '(...values) => { inspected = values; }',
    arguments: hidden.map(({ value }) => value),
  });
  const values = exchange.inspected as unknown[];
  const named = hidden.map(({ name }, i) => [name.slice(1), values[i]] as const);
  return new Map([...Object.entries(object), ...named]);
}

function isInstance(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  return String(value.constructor).startsWith('class');
}

/** Walks the structures of two servers, and collects the fields that are unlisted or differ. */
class Comparison {
  readonly problems = new Set<string>();
  readonly #seen = new Set<object>();

  /** `other` is undefined for a structure that the restored server has not needed yet. */
  visit(one: object, other: object | undefined): void {
    const { name } = one.constructor;
    if (this.#seen.has(one) || foreignClasses.includes(name)) return;
    this.#seen.add(one);
    const [saved = [], transient = []] = (fields[name] ?? '').split('|').map((it) => it.split(' '));
    const theirs = other && fieldsOf(other);
    for (const [field, value] of fieldsOf(one)) {
      if (typeof value === 'function' || transient.includes(field)) continue;
      const isSame = this.#compare(value, theirs?.get(field));
      if (isInstance(value)) continue;
      if (!saved.includes(field)) this.problems.add(`${name}.${field} is not listed`);
      if (!isSame && other !== undefined) this.problems.add(`${name}.${field} is not restored`);
    }
  }

  #compare(one: unknown, other: unknown): boolean {
    if (isInstance(one)) {
      this.visit(one, other as object | undefined);
      return true;
    }
    if (ArrayBuffer.isView(one) || typeof one !== 'object' || one === null) {
      return isDeepStrictEqual(one, other);
    }
    const [ours, theirs] = [one, other ?? []].map((it) =>
      it instanceof Map || it instanceof Set ? [...it] : it,
    ) as Record<string, unknown>[];
    return Object.keys({ ...ours, ...theirs })
      .map((key) => this.#compare(ours[key], theirs[key]))
      .every(Boolean);
  }
}

function rootsOf({ server: { engine } }: Node): object[] {
  const { entries } = catalogOf(engine.keyspace);
  return [
    engine.keyspace,
    [...entries].find(({ definition }) => definition.name === 'i')!.content!,
  ];
}

const index = commandsOf(
  `FT.CREATE i PREFIX 1 doc: ${schema} s TEXT SORTABLE p GEO m TAG INDEXMISSING;` +
    'HSET doc:1 t one g a n 1 s x p 1,1; HSET doc:2 t two n 2; HSET doc:3 n bad;' +
    'HSET doc:4 t four; DEL doc:1; EXPIRE doc:2 1000; FT.SEARCH i two',
);

for (const mode of [[], ['--cluster-enabled', 'yes', '--cache-prefixes', 'doc:']]) {
  test(`every structure is restored, and every command works on it ${mode.join(' ')}`, () => {
    const stage = new Stage(1);
    const args = ['--appendonly', 'yes', ...mode];
    const [subject, twin] = ['subject', 'twin'].map((name) => stage.add(name, ...args).boot());
    const random = new Prng(1);
    const requests = table
      .filter(({ flags, reach }) => reach === 'keys' && flags.includes('write'))
      .filter(({ flags }) => !flags.includes('blocking'))
      .map((entry) => drawRequest(entry, shapeOf(random.below(60), random.below(60)), random))
      .filter(({ check }) => check === 'exact');
    for (const node of [subject, twin]) {
      if (mode.length > 0) node.order('CLUSTER ADDSLOTSRANGE 0 16383');
      if (mode.length > 0) node.await('CLUSTER INFO', /cluster_state:ok/);
      node.askAll([...requests.flatMap(({ setup }) => setup), ...index]);
    }
    stage.world.advance(1000);
    subject.order(`CONFIG SET ${imageArgs.join(' ').slice(2)}`);
    stage.until('there is an image', () => subject.server.images.sizeBytes > 0);
    stage.until('it is complete', () => subject.server.snapshots.running === undefined);
    const before = rootsOf(subject);
    subject.boot();
    assert.match(subject.machine.lines.join(''), /DB loaded from restart image/);
    const comparison = new Comparison();
    for (const [i, root] of rootsOf(subject).entries()) comparison.visit(before[i], root);
    assert.deepEqual([...comparison.problems], []);
    if (mode.length > 0) subject.await('CLUSTER INFO', /cluster_state:ok/);
    const [ours, theirs] = [subject, twin].map((node) => {
      node.askAll(requests.map(({ words }) => words));
      return contentsOf(node);
    });
    assert.ok(ours.size > 150, `${ours.size} keys`);
    assert.deepEqual(ours, theirs);
    checkArena(subject.server.engine.keyspace.arena);
  });
}
