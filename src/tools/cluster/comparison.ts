/**
 * Compares the values of keys on two nodes. Uses DEBUG DIGEST-VALUE if both nodes allow that
 * command, and DUMP otherwise. Equal dumps prove that the values are equal. However, if the two
 * nodes encode the same value differently, the dumps differ and the key is reported as different.
 */
import type { Reply } from '../../common/resp/reply.ts';
import { replyText } from '../cli/format.ts';
import { textsOf } from '../client/node-client.ts';
import { type Member, succeeded } from './members.ts';

/** The digest of a missing key. */
const noDigest = '0'.repeat(40);

/** Returns the keys that exist on both nodes with different values, or undefined on an error. */
export async function findDifferences(
  keys: readonly string[],
  one: Member,
  other: Member,
): Promise<string[] | undefined> {
  const nodes = [one, other];
  const digests = await Promise.all(nodes.map((node) => askDigests(node, keys)));
  const [ours, theirs] = digests.every((values) => values !== undefined)
    ? digests
    : await Promise.all(nodes.map((node) => askDumps(node, keys)));
  if (ours === undefined || theirs === undefined) return undefined;
  return keys.filter((_, i) => {
    return ours[i] !== undefined && theirs[i] !== undefined && ours[i] !== theirs[i];
  });
}

type Values = readonly (string | undefined)[];

async function askDigests({ link }: Member, keys: readonly string[]): Promise<Values | undefined> {
  const reply = await link.ask('DEBUG', 'DIGEST-VALUE', ...keys);
  if (reply.is !== 'array') return undefined;
  return textsOf(reply).map((digest) => (digest === noDigest ? undefined : digest));
}

/** ASKING lets a node serve a slot that it is importing. */
async function askDumps(node: Member, keys: readonly string[]): Promise<Values | undefined> {
  const replies = await node.link.askAll(keys.flatMap((key) => [['ASKING'], ['DUMP', key]]));
  const dumps = replies.filter((_, i) => i % 2 === 1);
  const failed = dumps.find((reply) => reply.is === 'error') as Reply & { text: string };
  if (!succeeded(node, failed?.text)) return undefined;
  return dumps.map(replyText);
}
