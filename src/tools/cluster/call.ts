/** `call` and `set-timeout`: run a command on every node. */
import { formatRaw } from '../cli/format.ts';
import { print } from '../cli/output.ts';
import { isReplica } from '../client/cluster-node.ts';
import { errorOf } from '../client/node-client.ts';
import { address } from './description.ts';
import { findMembers } from './members.ts';
import { printLine, stop } from './screen.ts';
import { addressOf, type ToolContext } from './tool-context.ts';

const timeoutMinMs = 100;

export async function runCall({ options, login }: ToolContext): Promise<boolean> {
  const [first, ...command] = options.words;
  const { all } = await findMembers(addressOf([first]), login);
  printLine('info', `>>> Calling ${command.join(' ')}`);
  const unwanted = options.only === 'primaries' ? isReplica : undefined;
  const nodes = all.filter((node) =>
    options.only === 'replicas' ? isReplica(node) : unwanted?.(node) !== true,
  );
  const replies = await Promise.all(nodes.map(({ link }) => link.ask(...command)));
  for (const [i, node] of nodes.entries()) {
    print(`${address(node)}: ${formatRaw(replies[i], '\n')}\n`);
  }
  return true;
}

export async function runSetTimeout({ options, login }: ToolContext): Promise<boolean> {
  const [first, word] = options.words;
  const timeoutMs = Number.parseInt(word, 10) || 0;
  const endpoint = addressOf([first]);
  if (timeoutMs < timeoutMinMs) {
    const limit = `less than ${timeoutMinMs} milliseconds`;
    throw stop(`Setting a node timeout of ${limit} is a bad idea.`);
  }
  const { all } = await findMembers(endpoint, login);
  printLine('info', '>>> Reconfiguring node timeout in every cluster node...');
  let failures = 0;
  for (const node of all) {
    const error =
      errorOf(await node.link.ask('CONFIG', 'SET', 'cluster-node-timeout', timeoutMs)) ??
      errorOf(await node.link.ask('CONFIG', 'REWRITE'));
    if (error === undefined) printLine('warning', `*** New timeout set for ${address(node)}`);
    else {
      failures++;
      printLine('error', `ERR setting node-timeout for ${address(node)}: ${error}`);
    }
  }
  printLine('info', `>>> New node timeout set. ${all.length - failures} OK, ${failures} ERR.`);
  return true;
}
