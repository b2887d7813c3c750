/**
 * The browser's client for the server's console API (docs/reference/console-api.md). All of the
 * console's HTTP requests are sent from this file.
 *
 * (1) Every failure is an `ApiError` with a readable message.
 * (2) If a response shows that the login session has ended, `sessionEnded` is called once and the
 *     page returns to the login form.
 */

import { errorOf, isTruncated, lengthOf, type Reply } from '../../../common/replies/reply.ts';
import type { HistoryPart } from '../model/history.ts';
import { runRedirected } from '../model/redirections.ts';
import type { Kind, Missing, Topology } from '../model/topology.ts';

export class ApiError extends Error {
  readonly status: number;
  /** Seconds to wait before the next login attempt. */
  readonly retryAfter: number;

  constructor(text: string, status = 0, retryAfter = 0) {
    super(text);
    this.status = status;
    this.retryAfter = retryAfter;
  }
}

/** A request whose commands may have run, although no reply has arrived. */
export class UnansweredError extends ApiError {}

export interface Session {
  readonly user: string;
  readonly kind: Kind;
  readonly version: string;
  readonly address: string;
  readonly name: string;
  /** The full names of the commands that the user may run. */
  readonly commands: readonly string[];
}

export interface Needs {
  readonly needsPassword: boolean;
}

let sessionEnded = (): void => {};

export function onSessionEnd(listener: () => void): void {
  sessionEnded = listener;
}

const answerMsMax = 30_000;

async function ask<Answer>(path: string, body?: unknown, mayLogIn = true): Promise<Answer> {
  let response: Response;
  try {
    response = await fetch(`/api/${path}`, {
      method: body === undefined ? 'GET' : 'POST',
      headers: body === undefined ? {} : { 'Content-Type': 'application/json' },
      signal: AbortSignal.timeout(answerMsMax),
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
  } catch {
    throw new UnansweredError('The server is not responding.');
  }
  const answer = (await response.json().catch(() => undefined)) as { [name: string]: unknown };
  // The browser has resent the request, the reply was cut off, or a proxy has given up.
  if (response.status === 409 || (answer === undefined && (response.ok || response.status > 499))) {
    throw new UnansweredError('The connection to the server was interrupted.', response.status);
  }
  if (response.ok) return answer as Answer;
  if (response.status === 401 && path !== 'login') {
    if (mayLogIn && (await logInByToken())) return ask(path, body, false);
    sessionEnded();
  }
  const text = typeof answer?.error === 'string' ? answer.error : `HTTP ${response.status}`;
  throw new ApiError(text, response.status, Number(answer?.retryAfter ?? 0));
}

/** Returns the current session. If the user is not logged in, returns the login requirements. */
export async function readSession(): Promise<Session | Needs> {
  const response = await fetch('/api/session').catch(() => undefined);
  if (response === undefined) throw new ApiError('The server is not responding.');
  if (response.ok || response.status === 401) return response.json();
  throw new ApiError(`HTTP ${response.status}`, response.status);
}

export function logIn(user: string, password: string): Promise<unknown> {
  return ask('login', { user, password });
}

const tokenKey = 'token';

/** Keeps the token of an embedded database's link, with which the tab logs in to each server. */
export function keepToken(token: string): void {
  sessionStorage.setItem(tokenKey, token);
}

let loggingIn: Promise<boolean> | undefined;

/** Returns false if there is no token, or if it has expired. */
export async function logInByToken(): Promise<boolean> {
  const token = sessionStorage.getItem(tokenKey);
  if (token === null) return false;
  loggingIn ??= ask('login', { token })
    .then(Boolean, () => false)
    .finally(() => (loggingIn = undefined));
  return loggingIn;
}

export function logOut(): Promise<unknown> {
  sessionStorage.removeItem(tokenKey);
  return ask('logout', {});
}

export interface CommandTarget {
  /** `host:port` of the node to run commands on. The default is the node that serves the page. */
  readonly node?: string | undefined;
  readonly database?: number | undefined;
  /** Makes commands follow a cluster's redirections. */
  readonly isRedirected?: boolean;
  /** Longer strings in the replies are cut to this length. */
  readonly stringBytes?: number | undefined;
}

export type Command = readonly (string | number)[];

/** The server's limit on commands per request. */
const commandsMax = 1000;
/** This leaves room for SELECT, and is even, so that ASKING stays with its command. */
export const requestCommandsMax = commandsMax - 2;

type Send = (commands: string[][], target: CommandTarget) => Promise<readonly Reply[]>;

let send: Send = async (commands, { node, stringBytes }) => {
  const body = { commands, id: Math.random(), node, stringBytes };
  return (await ask<{ replies: Reply[] }>('commands', body)).replies;
};

/** Returns for each command whether the user may run it. */
export function readAllowed(commands: string[][], database: number): Promise<readonly boolean[]> {
  return allows(commands, database);
}

let allows: typeof readAllowed = async (commands, database) =>
  (await ask<{ allowed: boolean[] }>('permissions', { commands, database })).allowed;

/** For a request that may write: says so if its outcome is unknown. */
export function withOutcome(reason: unknown): unknown {
  if (!(reason instanceof UnansweredError)) return reason;
  return new UnansweredError(`${reason.message} Check whether the request has taken effect.`);
}

/** Makes the views use a server that is not reached over HTTP, as in the playground. */
export function sendCommandsWith(other: Send): void {
  send = other;
  allows = async (commands) => commands.map(() => true);
}

/** Returns one reply per command, including error replies. */
export async function run(
  commands: readonly Command[],
  target: CommandTarget = {},
): Promise<Reply[]> {
  if (target.isRedirected) {
    const direct = { ...target, isRedirected: false };
    return runRedirected(commands, (some, node = target.node) => run(some, { ...direct, node }));
  }
  const { database = 0 } = target;
  const select: readonly Command[] = database === 0 ? [] : [['SELECT', database]];
  const replies: Reply[] = [];
  for (let at = 0; at < commands.length; at += requestCommandsMax) {
    const part = [...select, ...commands.slice(at, at + requestCommandsMax)];
    const words = part.map((command) => command.map(String));
    const answers = await send(words, target);
    const refusal = select.length === 0 ? undefined : errorOf(answers[0]);
    // If SELECT failed, the server did not run the other commands.
    if (refusal !== undefined) throw new ApiError(refusal);
    replies.push(...answers.slice(select.length));
  }
  return replies;
}

/** Runs one command and returns its reply. Throws if the reply is an error. */
export async function runOne(command: Command, target: CommandTarget = {}): Promise<Reply> {
  const [reply] = await run([command], target);
  const error = errorOf(reply);
  if (error !== undefined) throw new ApiError(error);
  return reply;
}

/** Runs the commands and throws the first error reply, if any. */
export async function runAll(
  commands: readonly Command[],
  target: CommandTarget = {},
): Promise<Reply[]> {
  const replies = await run(commands, target);
  const error = replies.map(errorOf).find((text) => text !== undefined);
  if (error !== undefined) throw new ApiError(error);
  return replies;
}

/** Half of the server's limit on the replies to one request. */
const pageBytes = 1024 * 1024;
const stringBytesMin = 256;

/**
 * Reads a page of up to `wanted` items, or of fewer if their reply exceeds the server's limit. No
 * item is left out, but only the start of a very long string is read.
 */
export async function runPage(
  commandFor: (count: number) => Command,
  wanted: number,
  target: CommandTarget,
): Promise<{ reply: Reply; count: number }> {
  for (let count = wanted, stringBytes = pageBytes; stringBytes >= stringBytesMin;) {
    const reply = await runOne(commandFor(count), { ...target, stringBytes });
    if (!isTruncated(reply)) return { reply, count };
    if (count === 1) stringBytes /= 8;
    count = Math.floor(count * Math.min(0.5, pageBytes / lengthOf(reply))) || 1;
  }
  throw new ApiError('The next item is too large for the console. Read it with redis-cli.');
}

export function readHistory(sinceMs: number, stepMs: number): Promise<HistoryPart> {
  return ask(`history?since=${Math.round(sinceMs)}&step=${stepMs}`);
}

export interface ServerEvent {
  readonly at: number;
  readonly node: string;
  readonly kind: string;
  readonly level: string;
  readonly text: string;
  readonly reason: string;
}

export interface Events {
  readonly events: readonly ServerEvent[];
  readonly missing: readonly Missing[];
  /** True if earlier events were left out. */
  readonly isCut: boolean;
}

export function readEvents(fromMs: number, toMs: number): Promise<Events> {
  return ask(`events?from=${Math.round(fromMs)}&to=${Math.round(toMs)}`);
}

export function readTopology(): Promise<Topology> {
  return ask('topology');
}

/** Starts monitoring the commands of one client, or of all clients. */
export function watch(client: number | undefined, seconds: number): Promise<unknown> {
  return ask('watch', { ...(client === undefined ? {} : { client }), seconds });
}

export interface Watched {
  readonly until: number;
  readonly commands: readonly WatchedCommand[];
  /** The number of commands that were dropped because they arrived too fast. */
  readonly missed: number;
}

export interface WatchedCommand {
  readonly number: number;
  readonly at: number;
  readonly client: number;
  readonly address: string;
  readonly database: number;
  readonly words: readonly string[];
}

export function readWatched(afterNumber: number): Promise<Watched> {
  return ask(`watch?after=${afterNumber}`);
}
