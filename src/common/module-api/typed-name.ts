/**
 * The name under which the typed client calls a command. It tells the server what the caller
 * believes the command to be, so every call is checked by the server that would run it:
 *
 *   stock.take:typed:stock:3:2:1:s1i1
 *
 * The fields after `typed` are the module's name and version, the command's `compatibleSince`, the
 * number of keys (after an `n` if the request starts with that number), and the declared types of
 * the arguments that this call has, each as its initial and a count.
 *
 * (1) The name of a module command cannot contain a colon, so these names collide with none.
 */
import type { Declaration } from './definition.ts';

export interface Versioned {
  readonly version: number;
  readonly compatibleSince: number;
}

export interface Signature extends Versioned {
  readonly module: string;
  readonly isCounted: boolean;
  readonly keyCount: number;
  /** Runs of arguments of the same type. */
  readonly args: readonly (readonly [initial: string, count: number])[];
}

/** Returns undefined if the declaration does not allow that number of arguments. */
export function signedSuffix(
  module: { readonly name: string; readonly version?: number },
  declared: Declaration,
  counts: { readonly keys: number; readonly args: number },
): string | undefined {
  const { args = [], compatibleSince = 1, optional = [], rest, restKeys } = declared;
  const types = [...args, ...optional].slice(0, counts.args);
  const surplus = counts.args - types.length;
  if (counts.args < args.length || (surplus > 0 && rest === undefined)) return undefined;
  const runs =
    types.map((type) => `${type[0]}1`).join('') + (surplus ? `${rest?.[0]}${surplus}` : '');
  const keys = `${restKeys === undefined ? '' : 'n'}${counts.keys}`;
  return [':typed', module.name, module.version ?? 1, compatibleSince, keys, runs].join(':');
}

const signed = /^:typed:([^:]*):(\d{1,10}):(\d{1,10}):(n?)(\d{1,10}):((?:[sbin]\d{1,10})*)$/;

/** `suffix` is in lower case. */
export function signatureOf(suffix: string): Signature | undefined {
  const fields = signed.exec(suffix);
  if (fields === null) return undefined;
  const [, module, version, compatibleSince, counted, keyCount, runs] = fields;
  return {
    module,
    version: Number(version),
    compatibleSince: Number(compatibleSince),
    isCounted: counted !== '',
    keyCount: Number(keyCount),
    args: (runs.match(/\D\d+/g) ?? []).map((run) => [run[0], Number(run.slice(1))]),
  };
}

/** Returns the version whose change separates two versions of a command, if there is one. */
export function breakBetween(one: Versioned, other: Versioned): number | undefined {
  const since = Math.max(one.compatibleSince, other.compatibleSince);
  return since > Math.min(one.version, other.version) ? since : undefined;
}
