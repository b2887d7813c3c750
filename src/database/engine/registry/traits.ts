/**
 * The words of a row's `traits`: what a group of servers needs to know about a command, beyond
 * Redis's flags. COMMAND does not show them. A subcommand also has the traits of its container.
 */
import { assert } from '../../../common/base/assert.ts';

const traits = [
  // Where the command runs in a group whose members forward their clients; see
  // raft/clients/placement.ts.
  'on_member',
  'on_group',
  'on_session',
  'on_reader',
  'on_leader',
  'login',
  /** It continues a scan. The cursor follows the name and the key, if there is one. */
  'cursor',
  /** Its LIMIT pages through an order that can differ between copies of the data. */
  'pages',
  'kills_script',
  /** Its client relies on the new state of the connection, and may not notice an error. */
  'unrefusable',
  /** It only waits for earlier writes, so it can be repeated elsewhere. */
  'waits',
  /** It may read or change one server's state outside the replication stream. */
  'unlogged',
  /** It chooses the server to replicate from. */
  'follows_source',
  /** It may change users, roles, functions or directives. */
  'settings',
  /** Sentinel-aware clients need it, and it reveals neither data nor other clients. */
  'discovery',
  /** An operator needs it in a shard that serves no clients. */
  'repairs',
  'full_sync',
  /** It does not concern the data set as a whole, although it has no keys and reads or writes. */
  'no_data',
  /** It may delete the keys of an index. */
  'drops_keys',
] as const;

export type Trait = (typeof traits)[number];

const none: readonly Trait[] = [];

export function traitsOf(words: string | undefined, inherited = none): readonly Trait[] {
  if (words === undefined) return inherited;
  const own = words.split(' ') as Trait[];
  assert(
    own.every((word) => traits.includes(word)),
    'command: its traits are known',
  );
  return [...own, ...inherited];
}
