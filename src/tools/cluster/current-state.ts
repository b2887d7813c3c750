/**
 * Prints the current state of each server after the event timeline of `--cluster journal`. The
 * state includes the server's role, its primary, and advice on writes that were lost in a failover.
 */
import { replyText } from '../cli/format.ts';
import { errorOf, type Login, NodeClient } from './link.ts';
import type { NodeAddress } from './node.ts';
import { printLine } from './screen.ts';

/** A server's INFO reply, or the error that occurred while connecting or querying. */
export interface Answer {
  readonly address: string;
  readonly info?: string;
  readonly error?: string;
}

type Field = (name: string) => string;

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
  const known = new Map(answers.map(({ address, info }) => [address, fieldsOf(info ?? '')]));
  const lines = answers.map(({ address, error, info = '' }) => {
    const state = error === undefined ? stateOf(fieldsOf(info), known) : `UNREACHABLE: ${error}`;
    return `${address}  ${state}`;
  });
  const keepers = [...known.values()].filter((field) => Number(field('lost_writes_commands')) > 0);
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

function fieldsOf(info: string): Field {
  return (name) => new RegExp(`^${name}:(.*)$`, 'm').exec(info)?.[1].trim() ?? '';
}

function stateOf(field: Field, known: ReadonlyMap<string, Field>): string {
  const [unsaved, lost] = [field('lost_writes_unsaved'), field('lost_writes_commands')].map(Number);
  const isReplica = field('role') === 'slave';
  return [
    isReplica ? following(field, known) : leading(Number(field('connected_slaves'))),
    isReplica ? '' : confirming(field),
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
function confirming(field: Field): string {
  const state = field('sync_writes_state');
  if (state === 'fallback') return 'it acknowledges writes WITHOUT WAITING for replicas';
  const isAlone = state === 'on' && field('connected_slaves') === '0';
  return isAlone ? 'no replica can confirm its writes (repl-sync-replicas)' : '';
}

function following(field: Field, known: ReadonlyMap<string, Field>): string {
  const primary = `${field('master_host')}:${field('master_port')}`;
  const isLinked = field('master_link_status') === 'up';
  const chain = known.get(primary)?.('role') === 'slave' ? ', WHICH IS A REPLICA itself' : '';
  return `replica of ${primary}${chain}${isLinked ? '' : ', WITHOUT A LINK to it'}`;
}
