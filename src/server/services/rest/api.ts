/**
 * Upstash's REST protocol: checks a request, then runs its commands or opens an event stream.
 *
 * (1) The body of a request without a valid token is never buffered.
 * (2) Errors are JSON, because Upstash's client parses every response.
 * (3) No command of a request runs unless the whole request could be parsed.
 */
import type {
  HttpHead,
  HttpReply,
  HttpRequest,
  HttpResponse,
} from '../../../common/platform/http.ts';
import { Access, type Grant } from './access.ts';
import { type Call, errorResponse } from './call.ts';
import { CommandRun } from './command-run.ts';
import { EventStream } from './event-stream.ts';
import type { RestHost } from './host.ts';
import { parseRequest } from './request.ts';
import { RestError } from './rest-error.ts';
import { readOnlyError, unsupportedError } from './unsupported.ts';

const methods = 'GET, HEAD, POST, PUT';

export function createRestApi(host: RestHost): RestApi {
  return new RestApi(host);
}

export class RestApi {
  readonly #host: RestHost;
  readonly #access: Access;
  readonly #streams = new Set<EventStream>();

  constructor(host: RestHost) {
    this.#host = host;
    this.#access = new Access(host);
    const names = ['http-rest-tokens', 'http-rest-readonly-tokens', 'http-rest-origins'] as const;
    host.config.watch(names, () => this.#endRevokedStreams());
  }

  bodyBytesMax(head: HttpHead): number {
    if (this.#admit(head) instanceof RestError) return 0;
    return this.#host.config.integer('http-rest-max-request-size');
  }

  bodyRefusal(head: HttpHead): HttpResponse {
    const grant = this.#admit(head);
    if (grant instanceof RestError) return this.#refusal(head, grant);
    const limit = `http-rest-max-request-size is ${this.bodyBytesMax(head)} bytes`;
    return this.#refusal(head, new RestError(413, `ERR max request size exceeded: ${limit}`));
  }

  handle(request: HttpRequest, reply: HttpReply): void {
    if (request.method === 'OPTIONS' && request.headers.has('origin')) {
      reply.send(this.#preflight(request));
      return;
    }
    let call: Call;
    try {
      call = this.#callOf(request, reply);
    } catch (error) {
      if (!(error instanceof RestError)) throw error;
      reply.send(this.#refusal(request, error));
      return;
    }
    if (call.kind === 'events') new EventStream(call, this.#streams).start();
    else new CommandRun(call).start();
  }

  #admit(head: HttpHead): Grant | RestError {
    if (methods.split(', ').includes(head.method)) return this.#access.check(head);
    return new RestError(405, `ERR The method must be one of ${methods}`);
  }

  #callOf(request: HttpRequest, reply: HttpReply): Call {
    const grant = this.#admit(request);
    if (grant instanceof RestError) throw grant;
    const { registry } = this.#host.engine;
    const parsed = parseRequest(request);
    const refusals = parsed.commands.map(
      (words) =>
        (parsed.kind === 'events' ? undefined : unsupportedError(registry, words)) ??
        (grant.isReadOnly ? readOnlyError(registry, words) : undefined),
    );
    const refusal = refusals.find((error) => error !== undefined);
    if (refusal !== undefined && parsed.kind !== 'pipeline') throw new RestError(400, refusal);
    const { body: _, ...head } = request;
    const headers = this.#access.corsHeaders(head);
    return { ...parsed, ...grant, host: this.#host, head, refusals, reply, headers };
  }

  #preflight(head: HttpHead): HttpResponse {
    const grant = this.#access.check(head);
    // A CORS preflight request carries no token, so only its origin is grounds for refusal.
    if (grant instanceof RestError && this.#access.isForeign(head)) {
      return this.#refusal(head, grant);
    }
    const headers = {
      ...this.#access.corsHeaders(head),
      'Access-Control-Allow-Methods': methods,
      'Access-Control-Allow-Headers': head.headers.get('access-control-request-headers') ?? '',
      'Access-Control-Max-Age': '600',
    };
    return { status: 200, headers, body: '' };
  }

  #refusal(head: HttpHead, error: RestError): HttpResponse {
    return errorResponse(error, {
      ...this.#access.corsHeaders(head),
      ...(error.status === 401 ? { 'WWW-Authenticate': 'Bearer' } : {}),
      ...(error.status === 405 ? { Allow: methods } : {}),
    });
  }

  #endRevokedStreams(): void {
    for (const stream of this.#streams) {
      const { commands, head, user } = stream.call;
      const grant = this.#access.check(head);
      const isAllowed =
        !(grant instanceof RestError) &&
        grant.user.name === user.name &&
        !(grant.isReadOnly && readOnlyError(this.#host.engine.registry, commands[0]));
      if (!isAllowed) stream.ended(new RestError(401, 'WRONGPASS invalid token'));
    }
  }
}
