/**
 * Asks a Redis or Valkey replica what it supports, on a connection to its announced address. Every
 * user may run HELLO, which names the version and the modules. COMMAND LIST is exact, but the usual
 * user of a replica may not run it.
 *
 * (1) The replica chooses the address that we connect to. We log in only as the user that it has
 *     itself logged in as, so that it cannot learn another user's password.
 * (2) Behind a tunnel or NAT, the address can lead to another server, even to this one. An answer
 *     is discarded if it comes from a primary or from Starling.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { Link } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replica } from './replica.ts';

export interface ReplicaAnswer {
  readonly version: string;
  readonly modules: ReadonlySet<string>;
  /** Undefined if COMMAND LIST was denied. */
  readonly commands: ReadonlySet<string> | undefined;
}

export type QueryOutcome = ReplicaAnswer | 'silent' | 'otherServer';

const silenceMsMax = 2000;
const replyBytesMax = 1024 * 1024;
/** Neither Redis nor Valkey has this command. */
const ownCommand = 'replication';

export function queryReplica(
  server: ReplicationHost,
  { connection, host, port }: Replica,
  done: (outcome: QueryOutcome) => void,
): void {
  const { config, platform } = server;
  const user = config.text('masteruser');
  const isSameUser = (connection.session.user?.name ?? 'default') === (user || 'default');
  const from = config.text('bind-source-addr');
  const to = { host, port, isTls: config.bool('tls-replication') };
  const link = new Link({
    platform,
    to: from === '' ? to : { ...to, from },
    user,
    password: isSameUser ? config.text('masterauth') || config.text('requirepass') : '',
    listener: {},
    connectMsMax: silenceMsMax,
    replyMsMax: silenceMsMax,
    replyBytesMax,
    event: (work) => server.event(work),
  });
  link.open();
  let hello: Reply | undefined;
  link.send(['HELLO'], (reply) => (hello = reply));
  link.send(['COMMAND', 'LIST'], (list) => {
    link.close();
    done(outcomeOf(hello, list));
  });
}

function outcomeOf(hello: Reply | undefined, list: Reply | undefined): QueryOutcome {
  if (hello?.is !== 'array' || list === undefined) return 'silent';
  const names =
    list.is === 'array' ? list.items.map((item) => asciiLower(textOf(item))) : undefined;
  const commands = names && new Set(names);
  if (textOf(fieldOf(hello, 'role')) !== 'replica' || commands?.has(ownCommand)) {
    return 'otherServer';
  }
  const modules = itemsOf(fieldOf(hello, 'modules')).map((each) => textOf(fieldOf(each, 'name')));
  return { version: textOf(fieldOf(hello, 'version')), modules: new Set(modules), commands };
}

/** Looks up a field of a map, which RESP2 sends as an array of names and values. */
function fieldOf(map: Reply, name: string): Reply | undefined {
  const items = itemsOf(map);
  return items.find((_, i) => i % 2 === 1 && textOf(items[i - 1]) === name);
}

function itemsOf(reply: Reply | undefined): readonly Reply[] {
  return reply?.is === 'array' ? reply.items : [];
}

function textOf(reply: Reply | undefined): string {
  return reply?.is === 'bulk' ? latin1(reply.bytes, 0, reply.bytes.length) : '';
}
