/**
 * Types for the COMMAND DOCS data. Each command family (a group of related commands) has command
 * table rows, which declare arity, flags and keys. Its docs are in a separate file next to the file
 * of those rows. The type of the docs is derived from the rows, so a command without docs is a
 * compile error. `registry/argument-docs.ts` has the notation for arguments.
 */
import type { CommandRows } from './command.ts';

export type ArgumentType =
  | 'block'
  | 'double'
  | 'integer'
  | 'key'
  | 'oneof'
  | 'pattern'
  | 'pure-token'
  | 'string'
  | 'unix-time';

export interface ArgumentDoc {
  readonly name: string;
  readonly type: ArgumentType;
  /** The text shown in the syntax, if it differs from the name. */
  readonly display?: string;
  /** Index of the key spec that covers this argument. */
  readonly keySpec?: number;
  /** The keyword that precedes the argument. For a `pure-token`, this keyword is the argument. */
  readonly token?: string;
  readonly since?: string;
  readonly deprecatedSince?: string;
  readonly optional?: true;
  readonly multiple?: true;
  /** True if the token is repeated before each occurrence of the argument. */
  readonly multipleToken?: true;
  /** The parts of a `block` or the alternatives of a `oneof`. */
  readonly arguments?: readonly ArgumentDoc[];
}

export interface CommandDoc {
  readonly summary: string;
  readonly complexity?: string;
  /** Changes to the command by version, oldest first. */
  readonly history?: readonly (readonly [since: string, change: string])[];
  readonly arguments?: readonly ArgumentDoc[];
  readonly subcommands?: Readonly<Record<string, CommandDoc>>;
}

/** The docs of a family: exactly one entry per command, with nested entries for subcommands. */
export type DocsOf<Rows extends CommandRows> = {
  readonly [Name in keyof Rows]: Rows[Name] extends { readonly subcommands: infer Subcommands }
    ? CommandDoc & { readonly subcommands: { readonly [Sub in keyof Subcommands]: CommandDoc } }
    : CommandDoc;
};
