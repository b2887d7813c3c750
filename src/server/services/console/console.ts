/**
 * The HTTP API of the web console. The console's page, which runs in the browser, calls this API as
 * specified in docs/reference/console-api.md.
 *
 * (1) Only the page's files and the login are available without a session.
 * (2) Cross-site requests are blocked: the cookie is SameSite, a POST must be JSON from the same
 *     origin, and `Host` must be one of this server's names.
 * (3) Metrics are recorded only while the console is enabled. Users see only what their ACL would
 *     let them request with commands.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import type { HttpHead, HttpReply, HttpRequest } from '../../../common/platform/http.ts';
import { redisVersion, starlingVersion } from '../../../database/engine/version.ts';
import type { HttpRoutes } from '../http/http-service.ts';
import type { Commands } from './command-queue.ts';
import { History } from './history.ts';
import type { ConsoleHost } from './host.ts';
import { type Json, jsonBytes, parsedJson } from './json.ts';
import type { ConsoleLogin, Credentials } from './login.ts';
import { ConsoleLogins } from './logins.ts';
import { Pages } from './pages.ts';
import type { NodeAddress } from './remote-nodes.ts';
import { endpointText, type Subject } from './subject.ts';
import { askForTimeLine } from './time-line.ts';

const loginBytesMax = 4096;
const requestBytesMax = 2 * 1024 * 1024;
const commandsMax = 1000;

type Respond = (status: number, value: Json, headers?: Readonly<Record<string, string>>) => void;

interface Call {
  readonly request: HttpRequest;
  readonly respond: Respond;
}

/** A request from a logged-in user. */
interface AuthenticatedCall extends Call {
  readonly consoleLogin: ConsoleLogin;
  /** The address at which the user reaches this node. */
  readonly here: NodeAddress;
}

const version = `${starlingVersion} (Redis ${redisVersion})`;

export class Console implements HttpRoutes {
  readonly consoleLogins: ConsoleLogins;
  readonly #host: ConsoleHost;
  readonly #subject: Subject;
  readonly #pages: Pages;
  readonly #isPrivate: boolean;
  #history: History | undefined;

  /** A private console is always on, whatever the configuration, and admits only invited users. */
  constructor(host: ConsoleHost, subject: Subject, isPrivate = false) {
    this.#isPrivate = isPrivate;
    this.#host = host;
    this.#subject = subject;
    this.#pages = new Pages(host.platform.packageFiles);
    this.consoleLogins = new ConsoleLogins(host, subject);
    host.config.watch(['http-console', 'http-port'], () => this.applyConfig());
  }

  /** Starts or stops the console according to the configuration. */
  applyConfig(): void {
    const { config } = this.#host;
    const isOn = config.bool('http-console') && config.integer('http-port') !== 0;
    if (isOn || this.#isPrivate) this.#history ??= new History(this.#host, this.#subject.figures);
    else this.close();
  }

  close(): void {
    this.consoleLogins.closeAll();
    this.#history?.close();
    this.#history = undefined;
  }

  bodyBytesMax(head: HttpHead): number {
    if (head.method !== 'POST') return 0;
    return this.#loginOf(head) === undefined ? loginBytesMax : requestBytesMax;
  }

  matches({ method, path }: HttpHead): boolean {
    if (!this.#host.config.bool('http-console')) return false;
    return (method === 'GET' && Pages.isPage(path)) || path.startsWith('/api/');
  }

  handle(request: HttpRequest, reply: HttpReply): void {
    const respond: Respond = (status, value, headers = {}) => {
      reply.send({ status, type: 'application/json', body: jsonBytes(value), headers });
    };
    const wrong = this.#crossSiteProblem(request);
    if (wrong !== undefined) respond(403, { error: wrong });
    else if (Pages.isPage(request.path)) this.#pages.handle(request, reply);
    else this.#call({ request, respond });
  }

  /** Returns an error if the request cannot have come from the console's own page. */
  #crossSiteProblem({ headers, method }: HttpRequest): string | undefined {
    const host = headers.get('host') ?? '';
    if (!this.#isOwnName(host)) {
      return `The host name ${host} is not listed in http-names`;
    }
    const origin = headers.get('origin');
    if (origin !== undefined && origin.replace(/^https?:\/\//, '') !== host) {
      return 'Cross-origin requests are not allowed';
    }
    const isJson = /^application\/json *(;|$)/i.test(headers.get('content-type') ?? '');
    return method === 'POST' && !isJson ? 'Content-Type must be application/json' : undefined;
  }

  /** IP addresses and localhost are always accepted, because DNS rebinding cannot use them. */
  #isOwnName(host: string): boolean {
    if (/^(localhost|[\d.]+|\[[\da-fA-F:.]+\])(:\d+)?$/.test(host)) return true;
    const name = asciiLower(host.replace(/:\d+$/, ''));
    return asciiLower(this.#host.config.text('http-names')).split(' ').includes(name);
  }

  #call(call: Call): void {
    const { request, respond } = call;
    const consoleLogin = this.#loginOf(request);
    const what = `${request.method} ${request.path}`;
    if (what === 'POST /api/login') this.#login(call);
    else if (what === 'POST /api/logout') {
      consoleLogin?.leave();
      respond(200, {}, { 'Set-Cookie': `${this.#cookieOf(request)}=; Path=/; Max-Age=0` });
    } else if (consoleLogin === undefined) {
      respond(401, {
        error: 'Not logged in',
        needsPassword: !this.#host.engine.allowsUnauthenticated,
      });
    } else this.#answer(what, { ...call, consoleLogin, here: this.#placeFor(request) });
  }

  #answer(what: string, question: AuthenticatedCall): void {
    switch (what) {
      case 'GET /api/session':
        question.respond(200, this.#session(question));
        return;
      case 'POST /api/commands':
        this.#run(question);
        return;
      case 'POST /api/permissions':
        respondWithPermissions(question);
        return;
      case 'GET /api/history':
        if (!rejectIfForbidden(question, 'info')) {
          const since = numberIn(question.request.query, 'since');
          const step = numberIn(question.request.query, 'step');
          question.respond(200, this.#history?.since(since, step) ?? {});
        }
        return;
      case 'GET /api/topology':
        if (!rejectIfForbidden(question, 'info')) {
          question.respond(200, question.consoleLogin.topology.json(question.here, { version }));
        }
        return;
      case 'POST /api/watch':
        if (!rejectIfForbidden(question, 'monitor')) this.#watch(question);
        return;
      case 'GET /api/watch':
        question.respond(
          200,
          question.consoleLogin.watch.json(numberIn(question.request.query, 'after')),
        );
        return;
      case 'GET /api/events':
        if (!rejectIfForbidden(question, 'journal')) this.#respondWithEvents(question);
        return;
      default:
        question.respond(404, { error: `Not found: ${question.request.path}` });
    }
  }

  #respondWithEvents({ here, request, respond, consoleLogin }: AuthenticatedCall): void {
    const fromMs = numberIn(request.query, 'from');
    const toMs = numberIn(request.query, 'to') || this.#host.platform.clock.nowMs();
    const options = {
      host: this.#host,
      fromMs,
      toMs,
      others: consoleLogin.others,
      nodes: consoleLogin.topology.nodes(here),
      events: this.#host.events(this.#subject.journal(), {
        fromMs,
        toMs,
        user: consoleLogin.session?.user,
      }),
      names: this.#subject.knownTopology(here).names,
    };
    askForTimeLine(options, (line) => respond(200, line));
  }

  #watch({ request, respond, consoleLogin }: AuthenticatedCall): void {
    const value = (jsonIn(request) ?? {}) as Readonly<Record<string, unknown>>;
    const { client, seconds } = value;
    const isKnown = client === undefined || typeof client === 'number';
    if (!isKnown || typeof seconds !== 'number' || !(seconds >= 0)) {
      respond(400, { error: 'Expected {"client": 7, "seconds": 10}' });
      return;
    }
    consoleLogin.watch.begin(client, seconds, consoleLogin.session);
    respond(200, consoleLogin.watch.json(0));
  }

  /** Browsers share cookies between ports, so the cookie's name includes the port. */
  #cookieOf({ headers }: HttpHead): string {
    const relayed = this.#isPrivate ? /\d*$/.exec(headers.get('host') ?? '')?.[0] : undefined;
    return `starling-${relayed ?? this.#host.config.integer('http-port')}`;
  }

  #loginOf(head: HttpHead): ConsoleLogin | undefined {
    const pairs = (head.headers.get('cookie') ?? '').split(/; */);
    const own = pairs.find((pair) => pair.startsWith(`${this.#cookieOf(head)}=`));
    return own === undefined ? undefined : this.consoleLogins.of(own.slice(own.indexOf('=') + 1));
  }

  #placeFor({ local }: HttpHead): NodeAddress {
    const port = this.#host.ownPort();
    if (port === 0) return { host: this.#host.config.text('unixsocket'), port };
    return { host: local.kind === 'tcp' ? local.host : '', port };
  }

  #login({ request, respond }: Call): void {
    const credentials = this.#credentialsOf(jsonIn(request));
    if (typeof credentials === 'string') {
      respond(400, { error: credentials });
      return;
    }
    const { local, remote } = request;
    const isTls = !this.#isPrivate && this.#host.config.bool('http-tls');
    this.consoleLogins.login(credentials, { local, remote, isTls }, (result) => {
      if (result.is === 'in') {
        const secure = isTls ? '; Secure' : '';
        const name = this.#cookieOf(request);
        const cookie = `${name}=${result.secret}; Path=/; HttpOnly; SameSite=Strict`;
        respond(200, { user: credentials.user }, { 'Set-Cookie': cookie + secure });
      } else if (result.is === 'refused') respond(401, { error: result.error });
      else {
        const error = `Too many failed logins. Try again in ${result.seconds} s`;
        respond(429, { error, retryAfter: result.seconds }, { 'Retry-After': `${result.seconds}` });
      }
    });
  }

  #credentialsOf(value: unknown): Credentials | string {
    const { password, token, user } = (value ?? {}) as Readonly<Record<string, unknown>>;
    if (typeof token === 'string') {
      return this.consoleLogins.invited(token) ?? 'This link is no longer valid';
    }
    if (this.#isPrivate) return 'Open the link that starling-cli printed';
    const isWhole = isBytes(user) && isBytes(password);
    return isWhole ? { user, password } : 'Expected {"user": "…", "password": "…"}';
  }

  #session({ here, consoleLogin }: AuthenticatedCall): Json {
    const { config, engine, platform } = this.#host;
    return {
      user: consoleLogin.credentials.user,
      kind: this.#subject.knownTopology(here).kind,
      version,
      address: endpointText(here),
      name: config.text('cluster-announce-human-nodename') || platform.host.hostname,
      needsPassword: !engine.allowsUnauthenticated,
      commands: consoleLogin.commands(),
    };
  }

  #run({ here, request, respond, consoleLogin }: AuthenticatedCall): void {
    const body = (jsonIn(request) ?? {}) as Readonly<Record<string, unknown>>;
    const { commands, id, node, stringBytes } = body;
    if (!areCommands(commands)) {
      respond(400, { error: 'Expected {"commands": [["PING"], ...]}, one character per byte' });
      return;
    }
    if (commands.length > commandsMax) {
      respond(413, { error: `A request may contain at most ${commandsMax} commands` });
      return;
    }
    if (stringBytes !== undefined && !isLength(stringBytes)) {
      respond(400, { error: 'stringBytes must be a positive integer' });
      return;
    }
    if (id !== undefined && typeof id !== 'number') {
      respond(400, { error: 'id must be a number' });
      return;
    }
    if (id !== undefined && consoleLogin.isRepeated(id)) {
      respond(409, { error: 'This request has already been received' });
      return;
    }
    const done = (replies: readonly Json[]): void => respond(200, { replies });
    const at = typeof node === 'string' ? consoleLogin.topology.find(here, node) : undefined;
    if (node !== undefined && at === undefined) {
      respond(404, { error: `Node ${String(node)} is not part of this topology` });
      return;
    }
    const isTaken =
      at === undefined || at.isHere
        ? consoleLogin.here.run(commands, done, stringBytes)
        : consoleLogin.others.run(at.endpoint, commands, done, stringBytes);
    if (!isTaken) respond(429, { error: 'Too many concurrent requests' });
  }
}

function respondWithPermissions({ consoleLogin, request, respond }: AuthenticatedCall): void {
  const { commands, database = 0 } = (jsonIn(request) ?? {}) as Readonly<Record<string, unknown>>;
  const isDatabase = database === 0 || isLength(database);
  if (!areCommands(commands) || commands.length > commandsMax || !isDatabase) {
    respond(400, { error: 'Expected {"commands": [["SET", "key", "value"], ...], "database": 0}' });
    return;
  }
  respond(200, { allowed: commands.map((words) => consoleLogin.mayRun(words, database)) });
}

/** Responds with 403 and returns true if the user may not run the command. */
function rejectIfForbidden({ respond, consoleLogin }: AuthenticatedCall, command: string): boolean {
  if (consoleLogin.mayRun([command])) return false;
  const { user } = consoleLogin.credentials;
  respond(403, { error: `NOPERM User ${user} has no permissions to run the '${command}' command` });
  return true;
}

function jsonIn({ body }: HttpRequest): unknown {
  return parsedJson(latin1(body, 0, body.length));
}

function numberIn(query: string, name: string): number {
  const found = new RegExp(`(?:^|&)${name}=(\\d{1,16})(?:&|$)`).exec(query);
  return Number(found?.[1] ?? 0);
}

/** Returns true for a Latin-1 string. */
function isBytes(value: unknown): value is string {
  return typeof value === 'string' && !/[^\0-\u00ff]/.test(value);
}

function isLength(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) > 0;
}

function areCommands(value: unknown): value is Commands {
  return (
    Array.isArray(value) &&
    value.every((words) => Array.isArray(words) && words.length > 0 && words.every(isBytes))
  );
}
