/**
 * Resolves the names that the typed client sends (`module-api/typed-name.ts`), and decides whether
 * such a call may run.
 *
 * (1) A refused call still passes the gates, and is refused in place of its handler. After a
 *     failover, the client therefore gets the redirection to a server that may have its version.
 * (2) A call with other keys names no command, because the gates would check the wrong arguments.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import {
  breakBetween,
  type Signature,
  signatureOf,
} from '../../../common/module-api/typed-name.ts';
import type { DerivedNames } from '../../engine/registry/registry.ts';
import type { DeclaredCommand, DeclaredModule } from './declarations.ts';

interface Verdict {
  /** The plain name of the command. */
  readonly command?: string;
  /** The module's version, if the caller has another. */
  readonly version?: number;
  readonly refusal?: string;
}

const nameBytesMax = 4096;
const verdictsMax = 1000;
/** The initial of each type that accepts all values of another, by the initial of that one. */
const wider: Readonly<Record<string, string>> = { s: 'b', i: 'n' };

export class TypedNames implements DerivedNames {
  readonly modules: DeclaredModule[] = [];
  readonly #verdicts = new Map<string, Verdict>();

  verdictOf(bytes: Uint8Array, start: number, end: number): Verdict {
    if (end - start > nameBytesMax) return {};
    const name = latin1(bytes, start, end);
    let verdict = this.#verdicts.get(name);
    if (verdict === undefined) {
      if (!name.includes(':')) return {};
      if (this.#verdicts.size === verdictsMax) this.#verdicts.clear();
      verdict = this.#judge(name);
      this.#verdicts.set(name, verdict);
    }
    return verdict;
  }

  #judge(sent: string): Verdict {
    const colonAt = sent.indexOf(':');
    const name = asciiLower(sent.slice(0, colonAt));
    const signature = signatureOf(asciiLower(sent.slice(colonAt)));
    if (signature === undefined) return {};
    for (const module of this.modules) {
      const command = module.commands.find((one) => one.name === name);
      if (command === undefined) continue;
      const refusal = (cause: string): string =>
        `WRONGVERSION '${name}' ${cause}: ${versionsOf(signature, module)}`;
      if (!haveSameKeys(signature, command)) {
        return { refusal: refusal('is declared with other keys') };
      }
      const cause = causeOfMismatch(signature, command, module.version);
      if (cause !== undefined) return { command: name, refusal: refusal(cause) };
      const isSame = signature.version === module.version;
      return isSame ? { command: name } : { command: name, version: module.version };
    }
    const module = this.modules.find((one) => asciiLower(one.name) === signature.module);
    if (module === undefined || !/^[\w.-]{1,64}$/.test(name)) return {};
    return { refusal: `ERR unknown command '${name}': ${versionsOf(signature, module)}` };
  }
}

function versionsOf(caller: Signature, { name, version }: DeclaredModule): string {
  const expected = `the caller has version ${caller.version} of the module '${name}'`;
  return `${expected}, and the server has version ${version}`;
}

function haveSameKeys(
  { isCounted, keyCount }: Signature,
  { keys, restKeys }: DeclaredCommand,
): boolean {
  if (isCounted !== (restKeys !== undefined)) return false;
  return isCounted ? keyCount >= keys.length : keyCount === keys.length;
}

function causeOfMismatch(
  caller: Signature,
  command: DeclaredCommand,
  version: number,
): string | undefined {
  const { compatibleSince = 1 } = command;
  const since = breakBetween(caller, { version, compatibleSince });
  if (since !== undefined) return `changed incompatibly in version ${since}`;
  const surplus = caller.args.reduce((sum, [, count]) => sum + count, 0) - command.args.length;
  if (surplus < -(command.optionalCount ?? 0) || (surplus > 0 && command.rest === undefined)) {
    return 'was called with the wrong number of arguments for this server';
  }
  return haveSameTypes(caller, command) ? undefined : 'is declared with other argument types';
}

/**
 * Either side may have wider types, since the server checks each value. If both have one, the
 * arguments have more likely been swapped.
 */
function haveSameTypes(caller: Signature, { args, rest }: DeclaredCommand): boolean {
  const pairs: (readonly [string, string])[] = [];
  let at = 0;
  for (const [sent, count] of caller.args) {
    for (const type of args.slice(at, at + count)) pairs.push([sent, type[0]]);
    at += count;
    if (at > args.length && rest !== undefined) pairs.push([sent, rest[0]]);
  }
  return (
    pairs.every(([sent, own]) => sent === own || wider[sent] === own) ||
    pairs.every(([sent, own]) => sent === own || wider[own] === sent)
  );
}
