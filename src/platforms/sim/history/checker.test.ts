import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import type { Answer } from '../answer.ts';
import { checkHistory, describeAnomaly } from './checker.ts';
import type { Command, Operation, State } from './operation.ts';
import { Workload } from './workload.ts';

/** Builds an operation from text such as `RPUSH a 1; LRANGE b`. */
function op(from: number, to: number, text: string, outcome: Operation['outcome']): Operation {
  const commands = text.split('; ').map((each) => each.split(' ') as unknown as Command);
  const form = commands.length > 1 ? 'multi' : 'command';
  return { client: 'c', object: 'o', form, commands, invokedUs: from, returnedUs: to, outcome };
}

const isAccepted = (...history: Operation[]): boolean => checkHistory(history).length === 0;

/** A second implementation of the model, which holds every value as a list. */
class Store {
  readonly #lists: Map<string, string[]>;

  constructor(state: State = {}) {
    this.#lists = new Map(Object.entries(state).map(([key, value]) => [key, [value].flat()]));
  }

  run({ commands }: Pick<Operation, 'commands'>): Answer[] {
    return commands.map(([name, key, value, option, expected]) => {
      const list = this.#lists.get(key) ?? [];
      this.#lists.set(key, list);
      if (name === 'GET') return list[0] ?? null;
      if (name === 'LRANGE') return [...list];
      if (name === 'LPOP') return list.shift() ?? null;
      if (name === 'RPUSH') return list.push(value);
      if (option === 'IFEQ' && list[0] !== expected) return null;
      list[0] = name === 'SET' ? value : String(Number(list[0] ?? 0) + Number(value));
      return name === 'SET' ? 'OK' : Number(list[0]);
    });
  }
}

/** Tries every permutation of every subset that contains all completed operations. */
function bruteForce(initial: State, left: readonly Operation[], order: Operation[] = []): boolean {
  if (left.every(({ outcome }) => typeof outcome === 'string')) {
    const store = new Store(initial);
    const isValid = order.every((it, i) => {
      const results = JSON.stringify(store.run(it));
      if (it.outcome === 'unknown') return true;
      const isInTime = order.slice(0, i).every(({ invokedUs }) => invokedUs <= it.returnedUs);
      return isInTime && results === JSON.stringify(it.outcome);
    });
    if (isValid) return true;
  }
  return left.some((it) => {
    const rest = left.filter((other) => other !== it);
    return it.outcome !== 'failed' && bruteForce(initial, rest, [...order, it]);
  });
}

/** Runs operations on a store that, with probability `faultiness`, misreports or loses one. */
function historyOf(random: Prng, count: number, faultiness: number): Operation[] {
  const workload = new Workload();
  const store = new Store();
  for (let i = 0; i < count; i++) {
    const request = workload.next(random);
    const operation = workload.invoke('c', request, 10 * i - random.below(60));
    const fate = random.chance(0.8) ? 'ok' : random.pick(['failed', 'lost', 'unanswered']);
    const runs = (fate === 'ok' || fate === 'unanswered') !== random.chance(faultiness);
    const results = (runs ? store : new Store()).run(request);
    const answer = request.form === 'command' ? results[0] : results;
    const reply = fate === 'ok' ? answer : fate === 'failed' ? '-ERR' : undefined;
    workload.complete(operation, reply, 10 * i + random.below(60));
  }
  for (const request of workload.finalReads()) {
    const results = store.run(request);
    const operation = workload.invoke('c', request, 10 * count + 60);
    workload.complete(
      operation,
      request.form === 'command' ? results[0] : results,
      10 * count + 61,
    );
  }
  return workload.history;
}

test('the checker agrees with brute force, and its counterexamples are minimal', () => {
  const verdicts = { accepted: 0, rejected: 0 };
  for (let seed = 1; seed <= 300; seed++) {
    const all = historyOf(new Prng(seed), 16, 0.2);
    for (const name of new Set(all.map(({ object }) => object))) {
      const history = all.filter(({ object }) => object === name).slice(0, 6);
      const [anomaly] = checkHistory(history);
      assert.equal(anomaly === undefined, bruteForce({}, history), `seed ${seed}, ${name}`);
      verdicts[anomaly === undefined ? 'accepted' : 'rejected']++;
      if (anomaly === undefined) continue;
      const others = anomaly.operations.slice(0, -1);
      const last = anomaly.operations[others.length];
      const isCounterexample = (some: readonly Operation[]): boolean =>
        !bruteForce(anomaly.initial, [...some, last]) &&
        bruteForce(anomaly.initial, [...some, { ...last, outcome: 'unknown' }]);
      assert.ok(isCounterexample(others), describeAnomaly(anomaly));
      const seen = [last.outcome].flat(3);
      for (const it of others) {
        if (it.commands.some(([, , value]) => seen.includes(value))) continue;
        assert.ok(!isCounterexample(others.filter((other) => other !== it)), `seed ${seed}`);
      }
    }
  }
  assert.ok(verdicts.accepted > 200 && verdicts.rejected > 200, JSON.stringify(verdicts));
});

test('long concurrent histories of a correct store are accepted within the bound', () => {
  for (let seed = 1; seed <= 3; seed++) {
    assert.deepEqual(checkHistory(historyOf(new Prng(seed), 3000, 0)).map(describeAnomaly), []);
  }
});

test('an unknown write may take effect late or never, but only once', () => {
  const unknown = op(0, 1, 'INCRBY n 1', 'unknown');
  assert.ok(isAccepted(unknown, op(2, 3, 'GET n', [null])));
  assert.ok(isAccepted(unknown, op(2, 3, 'GET n', [null]), op(4, 5, 'GET n', ['1'])));
  assert.ok(!isAccepted(unknown, op(2, 3, 'GET n', ['1']), op(4, 5, 'GET n', [null])));
  assert.ok(!isAccepted(unknown, op(2, 3, 'GET n', ['2'])));
});

test('a failed write that is visible is shown with the read', () => {
  const history = [op(0, 1, 'SET k a', 'failed'), op(2, 3, 'GET k', ['a'])];
  assert.deepEqual(checkHistory(history)[0].operations, history);
});

test('write skew and fractured reads are rejected', () => {
  const first = op(0, 9, 'LRANGE a; RPUSH b 1', [[], 1]);
  assert.ok(isAccepted(first, op(0, 9, 'LRANGE b; RPUSH a 2', [['1'], 1])));
  assert.ok(!isAccepted(first, op(0, 9, 'LRANGE b; RPUSH a 2', [[], 1])));
  const both = op(0, 9, 'RPUSH a 1; RPUSH b 2', [1, 1]);
  assert.ok(!isAccepted(both, op(0, 9, 'LRANGE a; LRANGE b', [['1'], []])));
});

test('a lost increment in a long history is reported with two operations', () => {
  const history = Array.from({ length: 50 }, (_, i) =>
    op(2 * i, 2 * i + 1, 'INCRBY n 1', [i < 40 ? i + 1 : i - 9]),
  );
  assert.deepEqual(describeAnomaly(checkHistory(history)[0]).split('\n'), [
    'not linearizable, starting from {"n":"30"}:',
    '  60..61 us c command: INCRBY n 1 -> [31]',
    '  80..81 us c command: INCRBY n 1 -> [31]',
  ]);
});

test('a history that exceeds the bound is undecided', () => {
  const pushes = Array.from({ length: 20 }, (_, i) => op(0, 1, `RPUSH q ${i}`, 'unknown'));
  const [anomaly] = checkHistory([...pushes, op(2, 3, 'LPOP q', ['x'])], 1000);
  assert.equal(anomaly.is, 'undecided');
});

test('an error is a definite failure unless it is declared ambiguous', () => {
  const workload = new Workload(/^TIMEOUT/);
  for (const answer of ['-READONLY replica', '-TIMEOUT no replica', undefined]) {
    workload.complete(workload.invoke('c', workload.next(new Prng(1)), 0), answer, 1);
  }
  const outcomes = workload.history.map(({ outcome }) => outcome);
  assert.deepEqual(outcomes, ['failed', 'unknown', 'unknown']);
});
