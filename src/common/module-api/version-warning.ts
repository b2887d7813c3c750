/**
 * The warning that a server has another version of a module than the application. A process can
 * have many copies of this code, in `starling/embedded` and in the bundles of a framework, so the
 * warnings that were given are recorded where all of them look.
 */

interface Host {
  readonly process?: { readonly emitWarning?: (text: string, type: string) => void };
  readonly console: { warn(text: string): void };
  [givenKey]?: Set<string>;
}

const givenKey: unique symbol = Symbol.for('starling.moduleWarnings');

/** Warns once for each module and pair of versions. `more` continues the sentence. */
export function warnOfVersion(name: string, [own, other]: readonly number[], more = ''): void {
  const host = globalThis as unknown as Host;
  const text =
    `This process has version ${own} of the module '${name}', ` +
    `but the server runs version ${other}`;
  if (host[givenKey] === undefined) Object.defineProperty(host, givenKey, { value: new Set() });
  if (host[givenKey]?.has(text)) return;
  host[givenKey]?.add(text);
  if (host.process?.emitWarning === undefined) host.console.warn(text + more);
  else host.process.emitWarning(text + more, 'StarlingWarning');
}
