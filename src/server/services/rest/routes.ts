/** The REST API's routes on the HTTP port. The API itself is loaded on the first request. */
import type {
  HttpHead,
  HttpReply,
  HttpRequest,
  HttpResponse,
} from '../../../common/platform/http.ts';
import type { HttpRoutes } from '../http/http-service.ts';
import * as deferredRest from './api.ts';
import type { RestHost } from './host.ts';

export class RestRoutes implements HttpRoutes {
  readonly #host: RestHost;
  readonly #monitoring: Pick<HttpRoutes, 'matches'>;
  #loaded: deferredRest.RestApi | undefined;

  /**
   * Any path can name a command, so these routes handle every request that `monitoring` does not
   * match.
   */
  constructor(host: RestHost, monitoring: Pick<HttpRoutes, 'matches'>) {
    this.#host = host;
    this.#monitoring = monitoring;
  }

  matches(head: HttpHead): boolean {
    const { config } = this.#host;
    const tokens = config.text('http-rest-tokens') + config.text('http-rest-readonly-tokens');
    if (tokens === '') return false;
    if (head.path !== '/') return !this.#monitoring.matches(head);
    // `GET /` is the index, and `OPTIONS /` is a health check unless it is a CORS preflight.
    if (head.method === 'OPTIONS') return head.headers.has('access-control-request-method');
    return head.method !== 'GET';
  }

  bodyBytesMax(head: HttpHead): number {
    return this.#api.bodyBytesMax(head);
  }

  bodyRefusal(head: HttpHead): HttpResponse {
    return this.#api.bodyRefusal(head);
  }

  handle(request: HttpRequest, reply: HttpReply): void {
    this.#api.handle(request, reply);
  }

  get #api(): deferredRest.RestApi {
    this.#loaded ??= deferredRest.createRestApi(this.#host);
    return this.#loaded;
  }
}
