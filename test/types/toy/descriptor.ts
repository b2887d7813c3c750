/**
 * A complete value type in one file, which serves as an example and as a test of the type registry.
 * The value is a list of doubles, with the commands TOY.ADD and TOY.LEN. It is stored in a single
 * memory block, the root block, which holds the count followed by the numbers.
 */
import { latin1, latin1Bytes } from '../../../src/common/base/bytes.ts';
import { slotCount } from '../../../src/common/base/crc16.ts';
import type { Digest } from '../../../src/common/base/digest.ts';
import { type CommandRows, family } from '../../../src/database/engine/command.ts';
import type { Context } from '../../../src/database/engine/context.ts';
import { fanOut } from '../../../src/database/engine/fan-out.ts';
import { rowBuilder } from '../../../src/database/engine/registry/row-builder.ts';
import type {
  ModuleInput,
  ModuleOutput,
} from '../../../src/database/persistence/rdb/module-codec.ts';
import {
  more,
  type ValueBuilder,
  whole,
} from '../../../src/database/persistence/rdb/value-builder.ts';
import type { TypeReader, TypeWriter } from '../../../src/database/persistence/type-codecs.ts';
import { moduleTypeNumber, type TypeDescriptor } from '../../../src/database/types/descriptor.ts';
import type {
  AuxiliaryKind,
  AuxiliaryState,
  ModuleItem,
} from '../../../src/storage/keyspace/auxiliary.ts';
import { eventClasses } from '../../../src/storage/keyspace/events.ts';
import type { Arena } from '../../../src/storage/memory/arena.ts';
import type { Locator, Walk } from '../../../src/storage/memory/relocator.ts';
import type { View } from '../../../src/storage/memory/view.ts';
import { type TypeStore, typeTag, typeTagsMax } from '../../../src/storage/values/type-registry.ts';
import { encodings, rootOf, setRoot } from '../../../src/storage/values/value.ts';

const toyTag = typeTag<ToyStore>(typeTagsMax - 1);

function numbersOf(view: View, root: number): number[] {
  return Array.from({ length: view.i32(root, 0) }, (_, i) => view.f64(root, 1 + i));
}

class ToyStore implements TypeStore {
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  create(numbers: readonly number[]): number {
    const root = this.#arena.alloc(8 + 8 * numbers.length);
    this.#arena.setI32(root, 0, numbers.length);
    for (const [i, number] of numbers.entries()) this.#arena.setF64(root, 1 + i, number);
    return root;
  }

  add(ref: number, number: number): void {
    const root = rootOf(this.#arena, ref);
    setRoot(this.#arena, ref, this.create([...numbersOf(this.#arena, root), number]));
    this.#arena.free(root);
  }

  length(ref: number): number {
    return this.#arena.i32(rootOf(this.#arena, ref), 0);
  }

  bytesUsed(ref: number): number {
    return this.#arena.sizeOf(rootOf(this.#arena, ref));
  }

  *defragment(root: Locator): Walk {
    // Calling `root` relocates the root block, and the value has no other blocks to move.
    root();
    yield;
  }

  copy(ref: number): number {
    return this.create(numbersOf(this.#arena, rootOf(this.#arena, ref)));
  }

  freeSlice(ref: number): boolean {
    this.#arena.free(rootOf(this.#arena, ref));
    return true;
  }

  digest(ref: number, digest: Digest): void {
    const text = latin1Bytes(numbersOf(this.#arena, rootOf(this.#arena, ref)).join());
    digest.mix(text, 0, text.length);
  }
}

function createReader(builder: ValueBuilder, input: ModuleInput): TypeReader {
  let count = -1;
  let numbers: number[] = [];
  return {
    begin() {
      count = -1;
      numbers = [];
    },
    step() {
      const outcome = count < 0 ? input.unsigned() : input.double();
      if (outcome < 0) return outcome;
      if (count < 0) count = outcome;
      else numbers.push(input.value);
      if (numbers.length < count) return more;
      const root = builder.host.values.store(toyTag).create(numbers);
      builder.createCollection(toyTag, encodings.registered, root);
      return whole;
    },
  };
}

function createWriter(view: View, output: ModuleOutput): TypeWriter {
  return {
    begin(root) {
      output.unsigned(view.i32(root, 0));
      for (const number of numbersOf(view, root)) output.double(number);
    },
    step: () => true,
  };
}

function add(ctx: Context): void {
  const { args, db, keyspace } = ctx;
  const number = args.integer(2);
  const store = keyspace.values.store(toyTag);
  const ref = ctx.writeType(1, toyTag);
  if (ref !== 0) {
    store.add(ref, number);
  } else {
    const root = store.create([number]);
    db.addCollection(args.bytes, args.start(1), args.end(1), toyTag, encodings.registered, root);
  }
  ctx.changed(1, eventClasses.module, 'toy.add');
  ctx.reply.ok();
}

function len(ctx: Context): void {
  const ref = ctx.readType(1, toyTag);
  ctx.reply.integer(ref === 0 ? 0 : ctx.keyspace.values.store(toyTag).length(ref));
}

/** Server state that is not stored in a key: one string, which TOY.LABEL sets and returns. */
class Label implements AuxiliaryState {
  text = '';

  get heapBytes(): number {
    return this.text.length;
  }

  save(): ModuleItem[] {
    return this.text === '' ? [] : [latin1Bytes(this.text)];
  }

  load([item]: readonly ModuleItem[]): string | undefined {
    if (!(item instanceof Uint8Array)) return 'the label is not a string';
    this.text = latin1(item, 0, item.length);
    return undefined;
  }

  commands(): string[][] {
    return this.text === '' ? [] : [['TOY.LABEL', this.text]];
  }

  clear(): void {
    this.text = '';
  }
}

const labelKind: AuxiliaryKind<Label> = {
  name: 'toy-label',
  version: 0,
  create: () => new Label(),
};

function label(ctx: Context): void {
  const state = ctx.keyspace.auxiliary.of(labelKind);
  if (ctx.args.count > 1) {
    state.text = ctx.args.text(1);
    ctx.dirty(1);
  }
  ctx.reply.bulkText(state.text);
}

/** TOY.KEYS: the names of all keys in the cluster, sorted and joined. */
function keys(ctx: Context): void {
  const { keyspace } = ctx;
  fanOut<string[]>(ctx, {
    collect({ database, includes }) {
      const refs: number[] = [];
      for (let slot = 0; slot < slotCount; slot++) database.traversal.collectSlot(slot, 1000, refs);
      return refs
        .map((ref) => keyspace.keyOf(ref))
        .filter((key) => includes?.(key, 0, key.length) ?? true)
        .map((key) => latin1(key, 0, key.length));
    },
    finish: (parts, reply) => reply.bulkText(parts.flat().sort().join(' ')),
  });
}

const row = rowBuilder({ group: 'toy', categories: 'toy' });
const rows = {
  'toy.add': row(3, 'write denyoom', { since: '1.0.0', key: 'RW insert' }),
  'toy.keys': row(1, 'readonly', { since: '1.0.0' }),
  'toy.label': row(-1, 'may_replicate', { since: '1.0.0' }),
  'toy.len': row(2, 'readonly fast', { since: '1.0.0', key: 'RO' }),
} satisfies CommandRows;

export const toyType: TypeDescriptor = {
  tag: toyTag,
  name: 'toy',
  redisTypeNumber: moduleTypeNumber,
  encodingName: () => 'raw',
  rdb: { module: { name: 'toy-type0', version: 1 }, versionMax: 1 },
  support: { singular: 'toy', plural: 'toys', capability: 'toy', since: 'a server with toys' },
  size: { command: 'TOY.LEN', unit: 'numbers' },
  aclCategory: { name: 'toy' },
  rows,
  docs: () => ({}),
  auxiliary: [labelKind],
  implementation: () => ({
    commands: family(rows, {
      'toy.add': add,
      'toy.keys': keys,
      'toy.label': label,
      'toy.len': len,
    }),
    createStore: ({ arena }) => new ToyStore(arena),
    createReader,
    createWriter,
  }),
};
