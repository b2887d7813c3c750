/**
 * Types that represent a parsed reply, as a client receives it. Only tools, tests and connections
 * to other servers use this form; the server encodes its own replies directly.
 */

/** A tree of values. Strings have one character per byte. */
export type Reply =
  | { readonly is: 'simple'; readonly text: string }
  | { readonly is: 'error'; readonly text: string }
  /** `value` is a bigint if a JavaScript number would lose precision. */
  | { readonly is: 'integer'; readonly value: number | bigint }
  /** `fullLength` is set if only the start of the string was kept. */
  | { readonly is: 'bulk'; readonly bytes: Uint8Array; readonly fullLength?: number }
  | { readonly is: 'null' }
  | { readonly is: 'array' | 'set' | 'push'; readonly items: readonly Reply[] }
  | { readonly is: 'map'; readonly entries: readonly Entry[] }
  /** `text` is what the peer wrote: it may have more digits than the value needs. */
  | { readonly is: 'double'; readonly value: number; readonly text: string }
  | { readonly is: 'boolean'; readonly value: boolean }
  /** An integer of any size, in decimal. */
  | { readonly is: 'bignumber'; readonly text: string }
  | { readonly is: 'verbatim'; readonly format: string; readonly bytes: Uint8Array }
  /** Attributes, with the reply that they describe. */
  | { readonly is: 'attribute'; readonly entries: readonly Entry[]; readonly reply: Reply };

export type Entry = readonly [key: Reply, value: Reply];

/** A protocol violation by the peer. The rest of the stream cannot be parsed. */
export interface Broken {
  readonly is: 'broken';
  readonly reason: string;
}
