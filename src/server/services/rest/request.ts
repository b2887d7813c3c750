/**
 * Translates an HTTP request into commands. Command names and arguments are strings in which each
 * character stands for one byte.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import type { HttpRequest } from '../../../common/platform/http.ts';
import { parseCommand, parseCommands } from './json-commands.ts';
import { RestError } from './rest-error.ts';

export type Words = readonly string[];
export type Format = 'text' | 'base64' | 'resp2';

export interface RestRequest {
  readonly kind: 'command' | 'pipeline' | 'transaction' | 'events';
  readonly commands: readonly Words[];
  readonly format: Format;
}

const eventCommands: ReadonlySet<string> = new Set(['subscribe', 'psubscribe', 'monitor']);

/** Throws a RestError if the request is malformed. */
export function parseRequest(request: HttpRequest): RestRequest {
  const format = formatOf(request);
  const body = latin1(request.body, 0, request.body.length);
  const path = request.path.slice(1).replace(/\/$/, '');
  if (path === '') return { kind: 'command', commands: [parseCommand(body)], format };
  if (path === 'pipeline') return { kind: 'pipeline', commands: parseCommands(body), format };
  if (path === 'multi-exec') {
    const commands = parseCommands(body);
    return { kind: 'transaction', commands, format: format === 'resp2' ? 'text' : format };
  }
  const words = path.split('/').map(percentDecoded);
  // The body of a subscription request is ignored, because Upstash's client sends `[]` as the body.
  if (eventCommands.has(asciiLower(words[0]))) return { kind: 'events', commands: [words], format };
  if (body !== '') words.push(body);
  const options = queryPairs(request.query).filter(([name]) => name !== '_token');
  const rest = options.flatMap(([name, value]) => (value === '' ? [name] : [name, value]));
  return { kind: 'command', commands: [[...words, ...rest]], format };
}

export function queryPairs(query: string): (readonly [name: string, value: string])[] {
  const pairs = query.split('&').filter((pair) => pair !== '');
  return pairs.map((pair) => {
    const [name, ...value] = pair.replaceAll('+', ' ').split('=');
    return [percentDecoded(name), percentDecoded(value.join('='))];
  });
}

/** Decodes to bytes, which need not be UTF-8. A stray percent sign stands for itself. */
function percentDecoded(text: string): string {
  return text.replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
}

function formatOf({ headers }: HttpRequest): Format {
  const isBase64 = asciiLower(headers.get('upstash-encoding') ?? '') === 'base64';
  const format = asciiLower(headers.get('upstash-response-format') ?? 'json');
  if (format === 'json') return isBase64 ? 'base64' : 'text';
  if (format !== 'resp2') {
    throw new RestError(400, 'ERR Upstash-Response-Format must be json or resp2');
  }
  if (isBase64) throw new RestError(400, 'ERR The resp2 format cannot be combined with base64');
  return 'resp2';
}
