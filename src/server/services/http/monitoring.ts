/** The routes for Prometheus and for health probes. They need no authentication. */
import type {
  HttpHead,
  HttpReply,
  HttpRequest,
  HttpResponse,
} from '../../../common/platform/http.ts';
import { Exposition } from './exposition.ts';
import type { HttpHost, Monitored } from './host.ts';
import type { HttpRoutes } from './http-service.ts';
import { addMetrics } from './metrics-text.ts';

const textType = 'text/plain; version=0.0.4';
const openMetricsType = 'application/openmetrics-text; version=1.0.0';

const paths: ReadonlySet<string> = new Set(['/', '*', '/metrics', '/healthz', '/readyz']);

const index =
  'Starling\n' +
  '/metrics    Prometheus metrics\n' +
  '/healthz    200 while the process is responsive\n' +
  '/readyz     200 while it can serve clients, otherwise 503 with the reason\n';

export class MonitoringRoutes implements HttpRoutes {
  readonly #host: HttpHost;
  readonly #monitored: Monitored;

  constructor(host: HttpHost, monitored: Monitored) {
    this.#host = host;
    this.#monitored = monitored;
  }

  matches({ path }: HttpHead): boolean {
    return paths.has(path);
  }

  bodyBytesMax(): number {
    return 0;
  }

  handle(request: HttpRequest, reply: HttpReply): void {
    reply.send(this.#response(request));
  }

  #response({ headers, method, path }: HttpHead): HttpResponse {
    if (method !== 'GET' && method !== 'OPTIONS') {
      return {
        status: 405,
        body: 'Method not allowed.\n',
        headers: { Allow: 'GET, HEAD, OPTIONS' },
      };
    }
    if (path === '/metrics') return this.#metrics(headers.get('accept') ?? '');
    if (path === '/healthz') return { status: 200, body: 'ok\n' };
    // `OPTIONS /` is HAProxy's default health check, so it reports readiness like `/readyz`.
    if (path !== '/readyz' && method === 'GET') return { status: 200, body: index };
    const reason = this.#unready();
    return reason === undefined
      ? { status: 200, body: 'ready\n' }
      : { status: 503, body: `not ready: ${reason}\n` };
  }

  #unready(): string | undefined {
    const isBusy = this.#host.engine.gates.busy !== undefined;
    return isBusy ? 'a script is running and clients get BUSY' : this.#monitored.unready();
  }

  #metrics(accepts: string): HttpResponse {
    const out = new Exposition(isOnlyOpenMetrics(accepts));
    this.#host.event(() => {
      const { sections } = this.#monitored;
      addMetrics(out, this.#host.engine, sections, this.#monitored.fields());
      this.#monitored.addMetrics?.(out);
      out.add('starling_ready', 'gauge', this.#unready() === undefined ? 1 : 0);
    });
    return { status: 200, type: out.isOpenMetrics ? openMetricsType : textType, body: out.text };
  }
}

/**
 * Returns true if the client accepts OpenMetrics but not the text format. Prometheus accepts both
 * and is sent the text format, as it would be by redis_exporter. This matters because some names
 * and labels differ in OpenMetrics.
 */
function isOnlyOpenMetrics(accepts: string): boolean {
  return accepts.includes('application/openmetrics-text') && !/text\/plain|\*\/\*/.test(accepts);
}
