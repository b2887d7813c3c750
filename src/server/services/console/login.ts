/**
 * A logged-in console user. The user has a client connection to this server, and one to each other
 * node that the user views.
 */
import { joinRequest } from '../../../database/engine/args.ts';
import type { Session } from '../../../database/engine/session.ts';
import { CommandQueue } from './command-queue.ts';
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

const requestIdsMax = 1024;
const loginBudget = { bytesMax: 64 * 1024 };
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
  /** Lasts as long as the login, so that closing it revokes the login. */
  readonly #client: OwnClient;
  /** Runs the rest of the current request; see `#clientFor`. */
  #temporary: OwnClient | undefined;
  readonly #requestIds = new Set<number>();

  constructor(host: ConsoleHost, { credentials, subject, ...options }: ConsoleLoginOptions) {
    const { clock } = host.platform;
    const refusal = (words: readonly string[]): string | undefined =>
      forbidden(host.engine.registry, words);
    this.#host = host;
    this.credentials = credentials;
    this.#options = options;
    this.#client = new OwnClient(options);
    this.here = new CommandQueue({
      clock,
      refusal,
      commander: { send: (words, ...rest) => this.#clientFor(words).send(words, ...rest) },
      lost: 'ERR The server closed the connection before replying',
      undo: () => this.#undo(),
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
    this.#client.send(words, loginBudget, (reply) => {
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

  /** Records the ID of a request. Returns true if a recent request had the same. */
  isRepeated(id: number): boolean {
    const ids = this.#requestIds;
    if (ids.has(id)) return true;
    const [oldest] = ids.add(id);
    if (ids.size > requestIdsMax) ids.delete(oldest);
    return false;
  }

  /** Returns the full names of the commands that the user may run, at least with some keys. */
  commands(): string[] {
    const selectors = this.session?.user?.selectors;
    const bare = joinRequest([]);
    return [...this.#host.engine.registry.all()]
      .flatMap((command) => (command.subcommands.length === 0 ? [command] : command.subcommands))
      .filter((command) => selectors?.some((one) => one.allowsCommand(command, bare)) !== false)
      .map(({ name }) => name);
  }

  /** Returns true if the user's ACL allows a request, which begins with a name like `acl|log`. */
  mayRun(words: readonly string[], database = 0): boolean {
    const { session } = this;
    return session !== undefined && this.#host.engine.acl.allows(session.user, words, database);
  }

  leave(): void {
    this.watch.end();
    this.#client.close();
    this.#temporary?.close();
    this.others.close();
  }

  #undo(): void {
    const { session } = this;
    const { engine } = this.#host;
    this.#temporary?.close();
    this.#temporary = undefined;
    if (session === undefined || session.isClosed || engine.mode.isRaft) return;
    engine.discard(session);
    session.database = 0;
    session.resetModes();
  }

  /**
   * In a Raft group, a connection's state is kept on the leader and restored after a failover. A
   * request that changes this state gets a connection of its own. Closing that ends the state
   * everywhere, and needs neither a leader nor a permission.
   */
  #clientFor(words: readonly string[]): OwnClient {
    const { heapUse, mode, registry } = this.#host.engine;
    const login = this.session;
    if (login === undefined || login.isClosing || login.isClosed) return this.#client;
    if (this.#temporary !== undefined) return this.#temporary;
    const name = commandOf(registry, words)?.name ?? '';
    const isStateful = name === 'select' ? words[1] !== '0' : stateful.has(name);
    if (!mode.isRaft || !isStateful) return this.#client;
    this.#temporary = new OwnClient({ ...this.#options, ended() {} });
    const session = this.#host.accept(this.#temporary);
    if (session !== undefined) {
      session.user = login.user;
      session.isAuthenticated = login.isAuthenticated;
      session.reply.resp = 3;
      session.setClientInfo(heapUse, 'name', login.name);
    }
    return this.#temporary;
  }
}

export function errorOf(reply: Json): string | undefined {
  const isError = typeof reply === 'object' && reply !== null && 'error' in reply;
  return isError ? String(reply.error) : undefined;
}
