/**
 * Prints the current state of each server after the event timeline of `--cluster journal`. The
 * state includes the server's role, its primary, and advice on writes that were lost in a failover.
 */
import { Info } from '../../common/replies/info.ts';
import { replyText } from '../cli/format.ts';
import type { NodeAddress } from '../client/address.ts';
import type { Login } from '../client/login.ts';
import { errorOf, NodeClient } from '../client/node-client.ts';
import { printLine } from './screen.ts';

/** A server's INFO reply, or the error that occurred while connecting or querying. */
export interface Answer {
  readonly address: string;
  readonly info?: string;
  readonly error?: string;
}

/** Queries all servers concurrently and prints their state. */
export async function printCurrentState(
  endpoints: readonly NodeAddress[],
  login: Login,
): Promise<void> {
  if (endpoints.length === 0) return;
  const answers = await Promise.all(endpoints.map((endpoint) => answerOf(endpoint, login)));
  printLine('info', '>>> Current state');
  printLine('plain', present(answers).join('\n'));
}

async function answerOf(endpoint: NodeAddress, login: Login): Promise<Answer> {
  const address = `${endpoint.host}:${endpoint.port}`;
  const link = await NodeClient.open(endpoint, login);
  if (typeof link === 'string') return { address, error: link.slice(link.indexOf(': ') + 2) };
  const reply = await link.askSoon('INFO');
  link.close();
  const error = errorOf(reply);
  return error === undefined ? { address, info: replyText(reply) ?? '' } : { address, error };
}

/**
 * Returns lines that describe each server from its INFO reply, followed by any advice on lost
 * writes. Performs no I/O.
 */
export function present(answers: readonly Answer[]): string[] {
  const known = new Map(answers.map(({ address, info }) => [address, new Info(info ?? '')]));
  const lines = answers.map(({ address, error, info = '' }) => {
    const state = error === undefined ? stateOf(new Info(info), known) : `UNREACHABLE: ${error}`;
    return `${address}  ${state}`;
  });
  const keepers = [...known.values()].filter(
    (info) => Number(info.text('lost_writes_commands')) > 0,
  );
  if (keepers.length === 0) return lines.sort();
  return [
    ...lines.sort(),
    'Lost writes are missing from the data set until they are replayed.',
    "REPLICATION LEDGER lists their files, and the server's log explains how to replay them.",
    ...(keepers.length > 1
      ? ['Several servers may hold the same writes; each is replayed only once.']
      : []),
  ];
}

function stateOf(info: Info, known: ReadonlyMap<string, Info>): string {
  const [unsaved, lost] = [info.text('lost_writes_unsaved'), info.text('lost_writes_commands')].map(
    Number,
  );
  const isReplica = info.text('role') === 'slave';
  return [
    isReplica ? following(info, known) : leading(Number(info.text('connected_slaves'))),
    isReplica ? '' : confirming(info),
    unsaved > 0
      ? `${unsaved} writes that no other node has CANNOT BE SAVED: do not restart it; see its log`
      : '',
    lost > 0 ? `holds ${lost} writes lost in a failover` : '',
  ]
    .filter((part) => part !== '')
    .join('; ');
}

function leading(replicas: number): string {
  if (replicas === 0) return 'primary, WITHOUT A REPLICA';
  return `primary with ${replicas} replica${replicas === 1 ? '' : 's'}`;
}

/** Returns a warning if synchronous replication is configured but not working. */
function confirming(info: Info): string {
  const state = info.text('sync_writes_state');
  if (state === 'fallback') return 'it acknowledges writes WITHOUT WAITING for replicas';
  const isAlone = state === 'on' && info.text('connected_slaves') === '0';
  return isAlone ? 'no replica can confirm its writes (repl-sync-replicas)' : '';
}

function following(info: Info, known: ReadonlyMap<string, Info>): string {
  const primary = `${info.text('master_host')}:${info.text('master_port')}`;
  const isLinked = info.text('master_link_status') === 'up';
  const chain = known.get(primary)?.text('role') === 'slave' ? ', WHICH IS A REPLICA itself' : '';
  return `replica of ${primary}${chain}${isLinked ? '' : ', WITHOUT A LINK to it'}`;
}
