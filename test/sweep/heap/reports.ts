/**
 * The requests that list, copy or save whatever a server keeps. They come from the server's own
 * command table, so a new report or a new kind of state needs no entry here.
 */
import type { Client } from '../server.ts';

/** These would remove the state, take over the connection, or still run at the restart. */
const harmful =
  /reset|flush|subscribe|shutdown|quit|monitor|sync|multi|failover|simulate|^bg|pfselftest/;
/** The names that the inputs give to an index, a key, a user and a dictionary. */
const names = ['i', 's', 'u', 'd'];
const withOptions = `INFO everything
  CONFIG GET *
  SLOWLOG GET -1
  ACL LOG 999999999
  ACL GETUSER u
  FUNCTION LIST WITHCODE
  DEBUG DIGEST`;

export async function reportsOf(client: Client): Promise<string[]> {
  const list = async (filter: string): Promise<string[]> =>
    (await client.run(`COMMAND LIST${filter}`)).match(/^[a-z_].*(?=\r)/gm) ?? [];
  const reads = await list(' FILTERBY ACLCAT read');
  return [...(await list('')), ...reads.flatMap((read) => names.map((name) => `${read} ${name}`))]
    .filter((request) => !harmful.test(request))
    .map((request) => request.replace('|', ' '))
    .concat(withOptions.split(/\n\s*/));
}
