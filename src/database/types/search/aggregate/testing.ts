/** An engine with the search commands, for the tests of aggregation, FT.HYBRID and suggestions. */
import { databaseCommands, genericCommands } from '../../../commands/generic/generic.ts';
import { hashCommands } from '../../../commands/hash/hash.ts';
import { User } from '../../../engine/acl/user.ts';
import { type Part, type Plain, type TestEngine, testEngine } from '../../../engine/testing.ts';
import { dumpFamily } from '../../../persistence/dump-commands.ts';
import { jsonType } from '../../json/descriptor.ts';
import { commandsOf } from '../../registry.ts';
import { searchType } from '../descriptor.ts';

/** Runs a command. The line is split at spaces, except inside «», and `more` is appended. */
export type Ask = (line: string, ...more: Part[]) => Plain;

export interface SearchTest {
  readonly tested: TestEngine;
  readonly ask: Ask;
  client(protocol: 2 | 3): Ask;
  /**
   * Creates a user who may run every command on the keys that match `pattern`, and returns a client
   * that is logged in as that user.
   */
  login(name: string, pattern: string): { ask: Ask; user: User };
}

export function openSearch(): SearchTest {
  const families = [commandsOf(searchType), commandsOf(jsonType), dumpFamily()];
  const tested = testEngine([...families, hashCommands, genericCommands, databaseCommands]);
  return {
    tested,
    ask: asking(tested.run),
    client: (protocol) => asking(tested.session(protocol).run),
    login(name, pattern) {
      const user = new User(name, tested.engine.acl.users);
      for (const rule of ['on', '+@all', `~${pattern}`]) user.set(rule);
      const { run, session } = tested.session();
      session.user = user;
      return { ask: asking(run), user };
    },
  };
}

function asking(run: (...parts: Part[]) => Plain): Ask {
  return (line, ...more) => {
    const words = [...line.matchAll(/«([^»]*)»|[^ ]+/g)].map(([word, quoted]) => quoted ?? word);
    return run(...words, ...more);
  };
}

/** The text of an error reply, or '' for any other reply. */
export function errorOf(reply: Plain): string {
  return typeof reply === 'object' && reply !== null && 'error' in reply ? reply.error : '';
}
