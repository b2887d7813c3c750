/**
 * Listens on the HTTP port and dispatches requests to routes. The port is reopened when
 * `http-port`, `http-bind` or `http-tls` changes.
 */
import { Failure } from '../../../common/platform/failure.ts';
import type { HttpHead, HttpSite } from '../../../common/platform/http.ts';
import type { Listening } from '../../../common/platform/network.ts';
import type { HttpHost } from './host.ts';

/** The routes of one feature. */
export interface HttpRoutes extends HttpSite {
  /** Returns true if these routes handle the request. */
  matches(head: HttpHead): boolean;
  /** Called when the server is stopping. */
  close?(): void;
}

export class HttpService {
  readonly #host: HttpHost;
  readonly #routes: readonly HttpRoutes[];
  #listening: Listening | undefined;
  /** The callbacks of `listen` calls that are not yet complete. */
  readonly #waiting: (() => void)[] = [];
  #isClosed = false;

  /** A request is handled by the first element of `routes` that matches it. */
  constructor(host: HttpHost, routes: readonly HttpRoutes[]) {
    this.#host = host;
    this.#routes = routes;
    host.config.onApply(['http-port', 'http-bind', 'http-tls'], () => {
      this.listen(() => {});
      return undefined;
    });
  }

  get isListening(): boolean {
    return this.#listening !== undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#stopListening();
    for (const routes of this.#routes) routes.close?.();
  }

  /** Listens at the configured address. `done` runs once that has succeeded or failed. */
  listen(done: () => void): void {
    this.#waiting.push(done);
    // Start only one attempt to listen at a time, because two would compete for the port.
    if (this.#waiting.length === 1) this.#open();
  }

  #open(): void {
    const { config, platform } = this.#host;
    const requests = this.#waiting.length;
    this.#stopListening();
    const port = config.integer('http-port');
    if (port === 0 || this.#isClosed || platform.http === undefined) {
      this.#finish();
      return;
    }
    const at = { host: config.text('http-bind'), port, isTls: config.bool('http-tls') };
    platform.http.listen(at, this.#site, (result) => {
      if (!(result instanceof Failure)) this.#listening = result;
      if (this.#isClosed || this.#waiting.length > requests) {
        this.#open();
        return;
      }
      this.#log(`http${at.isTls ? 's' : ''}://${at.host}:${port}`, result);
      this.#finish();
    });
  }

  #finish(): void {
    for (const done of this.#waiting.splice(0)) done();
  }

  #stopListening(): void {
    this.#listening?.close();
    this.#listening = undefined;
  }

  #log(url: string, result: Listening | Failure): void {
    const { config, log } = this.#host;
    if (result instanceof Failure) {
      log.write('warning', `No metrics: can't listen at ${url}: ${result.message}`);
      return;
    }
    const what = config.bool('http-console') ? `Console at ${url}/, metrics` : 'Metrics';
    log.write('notice', `${what} at ${url}/metrics`);
  }

  readonly #site: HttpSite = {
    bodyBytesMax: (head) => this.#routesFor(head)?.bodyBytesMax(head) ?? 0,
    bodyRefusal: (head) => this.#routesFor(head)?.bodyRefusal?.(head),
    handle: (request, reply) => {
      const routes = this.#routesFor(request);
      if (routes !== undefined) routes.handle(request, reply);
      else reply.send({ status: 404, body: 'Not found. See /metrics, /healthz and /readyz.\n' });
    },
  };

  #routesFor(head: HttpHead): HttpRoutes | undefined {
    return this.#routes.find((routes) => routes.matches(head));
  }
}
