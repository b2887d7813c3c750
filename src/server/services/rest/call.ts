/** An authorized REST request, together with everything needed to run it and respond to it. */
import type { HttpHead, HttpReply, HttpResponse } from '../../../common/platform/http.ts';
import type { Grant } from './access.ts';
import type { RestHost } from './host.ts';
import { errorJson } from './json-replies.ts';
import type { RestRequest } from './request.ts';
import type { RestError } from './rest-error.ts';

export interface Call extends RestRequest, Grant {
  readonly host: RestHost;
  readonly head: HttpHead;
  /** One entry per command: the error to return instead of running it, or undefined to run it. */
  readonly refusals: readonly (string | undefined)[];
  readonly reply: HttpReply;
  /** Headers to include in the response, whether it reports a result or an error. */
  readonly headers: Readonly<Record<string, string>>;
}

export function errorResponse(error: RestError, headers: Call['headers']): HttpResponse {
  return {
    status: error.status,
    type: 'application/json',
    headers,
    body: errorJson(error.message),
  };
}
