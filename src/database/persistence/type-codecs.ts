/**
 * The interfaces for saving and loading values of registered types in RDB files and the AOF.
 * Registered types are the value types that types/registry.ts adds, such as those of Redis modules.
 */
import type { View } from '../../storage/memory/view.ts';
import type { Element } from '../../storage/structures/element.ts';
import type { TypeTag } from '../../storage/values/value.ts';
import type { RequestOutput } from './aof/request-output.ts';
import type { ModuleId, ModuleInput, ModuleOutput } from './rdb/module-codec.ts';
import type { RdbVersion } from './rdb/types.ts';
import type { ValueBuilder } from './rdb/value-builder.ts';

/**
 * Reads values of one type, one after another. For a module value, the caller reads the module ID
 * before the value and the end tag after it.
 */
export interface TypeReader {
  /**
   * `version` is the version in the module ID. It is 0 if the type is identified by its own RDB
   * type number instead of a module ID.
   */
  begin(version: number): void;
  /**
   * Reads the next part of the value. Returns `more` if parts remain, `whole` if the value is
   * complete, `empty` if it has no elements, or `broken` if the data is invalid. Returns `missing`
   * if the bytes have not arrived yet. The same part is then read again later, so a step must
   * change nothing until it has read all of its bytes.
   */
  step(): number;
}

/** Writes a value. It reads from a `View`, which is either the live data or a snapshot. */
export interface TypeWriter {
  /**
   * Returns the encoding version for the module ID. Needed only if the version depends on the
   * value.
   */
  versionOf?(root: number): number;
  begin(root: number): void;
  /** Writes about `elements` more elements; true once the value is complete. */
  step(elements: number): boolean;
}

/** Writes the commands that recreate a value, for an AOF without RDB preamble. */
export interface TypeRewriter {
  begin(root: number): void;
  /** Writes the next commands; true once the value is complete. `key` reads the key's name. */
  step(key: () => Element): boolean;
}

export type RdbIdentity =
  /** Values are written with `module.version`. Versions up to `versionMax` can be read. */
  | { readonly module: ModuleId; readonly versionMax: number }
  /** The RDB type number of a core Redis type, and the first RDB version that has it. */
  | { readonly type: number; readonly since: RdbVersion };

export interface TypeCodec {
  readonly tag: TypeTag;
  readonly name: string;
  readonly rdb: RdbIdentity;
  createReader(builder: ValueBuilder, input: ModuleInput): TypeReader;
  createWriter(view: View, output: ModuleOutput): TypeWriter;
  /** Returns undefined if the value is to be rewritten as one RESTORE command. */
  createRewriter(view: View, output: RequestOutput): TypeRewriter | undefined;
}

const all: TypeCodec[] = [];

export const typeCodecs: readonly TypeCodec[] = all;

export function addTypeCodec(codec: TypeCodec): void {
  all.push(codec);
}

export function codecOfTag(tag: TypeTag): TypeCodec {
  return all.find((codec) => codec.tag === tag)!;
}

export function codecOfModule({ name, version }: ModuleId): TypeCodec | undefined {
  return all.find(
    ({ rdb }) => 'module' in rdb && rdb.module.name === name && version <= rdb.versionMax,
  );
}

export function codecOfRdbType(type: number): TypeCodec | undefined {
  return all.find(({ rdb }) => 'type' in rdb && rdb.type === type);
}

/**
 * Returns the message for an unreadable module type. It includes the version if the module itself
 * is known.
 */
export function unknownModule({ name, version }: ModuleId): string {
  const isKnown = codecOfModule({ name, version: 0 }) !== undefined;
  return `no matching module '${name}'${isKnown ? ` for encoding version ${version}` : ''}`;
}
