/** A test engine with the commands of all probabilistic types, and a replica for it. */
import { assert } from '../../../common/base/assert.ts';
import { genericCommands } from '../../commands/generic/generic.ts';
import { Digester } from '../../engine/digest.ts';
import { type Part, type TestEngine, testEngine } from '../../engine/testing.ts';
import { dumpFamily } from '../../persistence/dump-commands.ts';
import { commandsOf, registeredTypes } from '../registry.ts';

export function newEngine(): TestEngine {
  const types = registeredTypes.filter(({ module }) => module?.name === 'bf');
  return testEngine([...types.map(commandsOf), genericCommands, dumpFamily()]);
}

/** Returns an engine that executes every command that `primary` propagates after this call. */
export function replicaOf(primary: TestEngine): TestEngine {
  const replica = newEngine();
  const link = replica.session();
  link.session.isPrimary = true;
  const apply = (parts: readonly Part[]): void => {
    assert(!link.wire(...parts).startsWith('-'), 'test: a propagated command succeeds');
  };
  primary.engine.feed = {
    ...primary.engine.feed!,
    verbatim: (_, args) => apply(Array.from({ length: args.count }, (_, i) => args.slice(i))),
    command: (_, parts) => apply(parts),
  };
  return replica;
}

export function configure({ engine }: TestEngine, name: string, value: number | string): void {
  const failure = engine.config.set([[name, String(value)]], { isLocal: true, isLoading: false });
  assert(failure === undefined, 'test: the setting is valid');
}

export function digestOf({ keyspace }: TestEngine): string {
  return new Digester(keyspace).dataSet();
}

export function names(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`);
}
