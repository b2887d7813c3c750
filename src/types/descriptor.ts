/**
 * The interface of a value type outside the core. CONTRIBUTING.md explains how to add one.
 *
 * Every server loads the descriptor, so it holds only tables. The code is reached through
 * `implementation`, which is first called when a value or command of the type is used.
 */
import type { CommandDefinition, CommandRows } from '../engine/command.ts';
import type { CommandDoc } from '../engine/command-doc.ts';
import type { Engine } from '../engine/engine.ts';
import type { AuxiliaryKind } from '../keyspace/auxiliary.ts';
import type { TypeCodec } from '../persistence/type-codecs.ts';
import type { StoredType } from '../values/type-registry.ts';
import type { ModuleDescriptor } from './module.ts';

export interface TypeDescriptor
  extends Pick<StoredType, 'encodingName' | 'name' | 'redisTypeNumber' | 'support' | 'tag'>,
    Pick<TypeCodec, 'rdb'> {
  /** The command that returns the size of a key, for `--bigkeys` and the console. */
  readonly size?: { readonly command: string; readonly unit: string };
  /**
   * The ACL category that the type's commands use, and the category after which ACL CAT lists it.
   */
  readonly aclCategory?: { readonly name: string; readonly after?: string };
  /** The module that provides the type in Redis. Types of one module share the same object. */
  readonly module?: ModuleDescriptor;
  readonly rows: CommandRows;
  /** Loaded on first use, like the implementation. */
  docs(): Readonly<Record<string, CommandDoc>>;
  /** State of the type that is not stored in keys. */
  readonly auxiliary?: readonly AuxiliaryKind[];
  implementation(): TypeImplementation;
}

export interface TypeImplementation
  extends Pick<StoredType, 'createStore'>,
    Pick<TypeCodec, 'createReader' | 'createWriter'>,
    Partial<Pick<TypeCodec, 'createRewriter'>> {
  /** The commands declared in `TypeDescriptor.rows`, each with its handler. */
  readonly commands: readonly CommandDefinition[];
  /**
   * Does a few milliseconds of background work, and returns true if there is more. It is called on
   * every tick, but only after one of the type's `auxiliary` states has been created.
   */
  work?(engine: Engine): boolean;
}

/** `redisTypeNumber` of all types that are modules in Redis. */
export const moduleTypeNumber = 5;
