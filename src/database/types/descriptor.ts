/**
 * The interface for value types other than the core Redis types, such as JSON or Bloom filters.
 * CONTRIBUTING.md explains how to add a type.
 *
 * Every server loads every type's descriptor, so a descriptor holds only tables. The type's code is
 * reached through `implementation`, which is not called until a value or command of the type is
 * used.
 */

import type { AuxiliaryKind } from '../../storage/keyspace/auxiliary.ts';
import type { SavedState } from '../../storage/memory/saved-state.ts';
import type { StoredType } from '../../storage/values/type-registry.ts';
import type { CommandDefinition, CommandRows } from '../engine/command.ts';
import type { CommandDoc } from '../engine/command-doc.ts';
import type { Engine } from '../engine/engine.ts';
import type { InfoSection } from '../engine/info/info.ts';
import type { TypeCodec } from '../persistence/type-codecs.ts';
import type { ModuleDescriptor } from './module.ts';

export interface TypeDescriptor
  extends Pick<StoredType, 'encodingName' | 'name' | 'redisTypeNumber' | 'support' | 'tag'>,
    Pick<TypeCodec, 'rdb'> {
  /** The command that returns the size of a key, for `--bigkeys` and the console. */
  readonly size?: { readonly command: string; readonly unit: string };
  /**
   * The ACL category of the type's commands. ACL CAT lists it after the category named by `after`.
   */
  readonly aclCategory?: { readonly name: string; readonly after?: string };
  /** The module that provides the type in Redis. Types of one module share the same object. */
  readonly module?: ModuleDescriptor;
  readonly rows: CommandRows;
  /** Returns the documentation of the type's commands, which is loaded on first use. */
  docs(): Readonly<Record<string, CommandDoc>>;
  /** The kinds of state that the type stores outside of keys, such as search indexes. */
  readonly auxiliary?: readonly AuxiliaryKind[];
  /** The type's own sections of INFO. */
  infoSections?(engine: Engine): InfoSection[];
  implementation(): TypeImplementation;
}

export interface TypeImplementation
  extends Pick<StoredType, 'createStore'>,
    Pick<TypeCodec, 'createReader' | 'createWriter'>,
    Partial<Pick<TypeCodec, 'createRewriter'>> {
  /** The commands declared in `TypeDescriptor.rows`, each with its handler. */
  readonly commands: readonly CommandDefinition[];
  /**
   * Does a few milliseconds of background work, and returns true if more work remains. It is called
   * on every tick of the server's periodic timer, but only after one of the type's `auxiliary`
   * states has been created or, if it has none, its store.
   */
  work?(engine: Engine, isOver?: () => boolean): boolean;
  readonly derived?: DerivedState;
}

/** What a type derives from the keys. A restart image holds it, so that it need not be rebuilt. */
export interface DerivedState {
  /** The approximate size of what `save` would return, or 0 if there is nothing to save. */
  bytes(engine: Engine): number;
  save(engine: Engine): SavedState;
  /** Called when the keys and the auxiliary state are loaded. It may ignore the state. */
  restore(engine: Engine, saved: SavedState): void;
}

/** The `redisTypeNumber` of every type that Redis implements in a module. */
export const moduleTypeNumber = 5;
