/** How the values of registered types are written to and read from RDB files and the AOF. */
import type { View } from '../memory/view.ts';
import type { Element } from '../structures/element.ts';
import type { TypeTag } from '../values/value.ts';
import type { RequestOutput } from './aof/request-output.ts';
import type { ModuleId, ModuleInput, ModuleOutput } from './rdb/module-codec.ts';
import type { RdbVersion } from './rdb/types.ts';
import type { ValueBuilder } from './rdb/value-builder.ts';

/** Reads one value after another. For a module value, the caller reads the ID and the end tag. */
export interface TypeReader {
  /** `version` is the version in the module ID. It is 0 if the type has its own RDB type number. */
  begin(version: number): void;
  /**
   * Reads one unit and returns `more`, `whole`, `empty`, `missing` or `broken`. After `missing`
   * the same unit is read again, so nothing may change before all of its bytes have been read.
   */
  step(): number;
}

/** Writes a value from a view, which may be a snapshot in the saving thread. */
export interface TypeWriter {
  /** The module version in which the value is written, if that depends on the value. */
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
