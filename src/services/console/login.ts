/**
 * A logged-in console user. The user has a client connection to this server, and one to each other
 * node that the user views.
 */
import { latin1Bytes } from '../../base/bytes.ts';
import type { Session } from '../../engine/session.ts';
import { CommandQueue, type Commands } from './command-queue.ts';
import { commandOf, forbidden } from './forbidden.ts';
import type { ConsoleHost } from './host.ts';
import type { Json } from './json.ts';
import { OwnClient, type OwnClientOptions } from './own-client.ts';
import { RemoteNodes } from './remote-nodes.ts';
import type { Subject } from './subject.ts';
import { Topology } from './topology.ts';
import { Watch } from './watch.ts';

export interface Credentials {
  /** Latin-1, one character per byte. */
  readonly user: string;
  readonly password: string;
}

export interface ConsoleLoginOptions extends OwnClientOptions {
  readonly credentials: Credentials;
  readonly subject: Subject;
}

const loginReplyBytesMax = 64 * 1024;
/** The commands other than SELECT that change how later commands of a connection run. */
const stateful: ReadonlySet<string> = new Set([
  ...['multi', 'watch', 'readonly', 'client|no-evict', 'client|no-touch', 'client|import-source'],
]);

export class ConsoleLogin {
  readonly credentials: Credentials;
  readonly here: CommandQueue;
  readonly others: RemoteNodes;
  readonly topology: Topology;
  readonly watch: Watch;
  lastSeenMs = 0;
  /** Undefined before the login, and if the server refused the connection. */
  session: Session | undefined;
  readonly #host: ConsoleHost;
  readonly #options: OwnClientOptions;
  #client: OwnClient;

  constructor(host: ConsoleHost, { credentials, subject, ...options }: ConsoleLoginOptions) {
    const { clock } = host.platform;
    const refusal = (words: readonly string[]): string | undefined =>
      forbidden(host.engine.registry, words);
    this.#host = host;
    this.credentials = credentials;
    this.#options = options;
    this.#client = this.#newClient();
    this.here = new CommandQueue({
      clock,
      refusal,
      commander: { send: (...request) => this.#client.send(...request) },
      lost: 'ERR The server closed the connection before replying',
      undo: (commands) => this.#undo(commands),
    });
    this.others = new RemoteNodes(host, credentials, refusal);
    this.watch = new Watch(host);
    this.topology = new Topology(host, subject, this.others);
  }

  /** Authenticates. `done` receives the error reply on failure. */
  login(done: (error: string | undefined) => void): void {
    const { password, user } = this.credentials;
    this.session = this.#host.accept(this.#client);
    const words = ['HELLO', '3', 'AUTH', user, password, 'SETNAME', 'console'];
    this.#client.send(words, loginReplyBytesMax, (reply) => {
      const closed = this.#client.refusal ?? 'ERR The server closed the connection';
      done(reply === undefined ? closed : errorOf(reply));
    });
  }

  /** Records activity, which also keeps the server's idle `timeout` from closing the client. */
  seen(nowMs: number): void {
    this.lastSeenMs = nowMs;
    const { session } = this;
    if (session !== undefined) session.lastInteractionMs = nowMs;
  }

  /** Returns the full names of all commands that the user may run, ignoring key permissions. */
  commands(): string[] {
    const names: string[] = [];
    for (const command of this.#host.engine.registry.all()) {
      const parts = command.subcommands.length === 0 ? [command] : command.subcommands;
      names.push(...parts.map((part) => part.name).filter((name) => this.mayRun(name)));
    }
    return names;
  }

  /** Returns true if the user's ACL allows a command, such as `slowlog|get`. */
  mayRun(name: string): boolean {
    const { acl, registry } = this.#host.engine;
    const bytes = latin1Bytes(name);
    const command = registry.findFullName(bytes, 0, bytes.length);
    if (command === undefined || this.session === undefined) return false;
    const { database, user } = this.session;
    const request = { bytes, bounds: Int32Array.of(0, bytes.length), count: 1 };
    return user === undefined || acl.denied(user, command, request, database) === undefined;
  }

  leave(): void {
    this.watch.end();
    this.#client.close();
    this.others.close();
  }

  #newClient(): OwnClient {
    const ended = (): void => {
      if (client === this.#client) this.#options.ended();
    };
    const client = new OwnClient({ ...this.#options, ended });
    return client;
  }

  #undo(commands: Commands): void {
    const { session } = this;
    const { engine } = this.#host;
    if (session === undefined || session.isClosed) return;
    if (!engine.mode.isRaft) {
      engine.discard(session);
      session.database = 0;
      session.resetModes();
      return;
    }
    const names = commands.map((words) => commandOf(engine.registry, words)?.name ?? '');
    if (session.database !== 0 || names.some((name) => stateful.has(name))) this.#renew(session);
  }

  /**
   * Replaces the connection. In a Raft group its state is kept on the leader and restored after a
   * failover. Closing it ends that state everywhere, and needs neither a leader nor a permission.
   */
  #renew(old: Session): void {
    const { isAuthenticated, name, user } = old;
    const client = this.#client;
    this.#client = this.#newClient();
    client.close();
    const session = this.#host.accept(this.#client);
    this.session = session;
    if (session === undefined) return;
    session.user = user;
    session.isAuthenticated = isAuthenticated;
    session.reply.resp = 3;
    session.setClientInfo(this.#host.engine.heapUse, 'name', name);
  }
}

export function errorOf(reply: Json): string | undefined {
  const isError = typeof reply === 'object' && reply !== null && 'error' in reply;
  return isError ? String(reply.error) : undefined;
}
