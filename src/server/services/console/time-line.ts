/**
 * Merges the events of all nodes in the topology into one timeline.
 *
 *   this node ──────────────────▶ its events ──┐
 *   others ──▶ JOURNAL, or SLOWLOG on Redis ───┴─▶ one timeline, without duplicates
 *
 * (1) Nodes are queried in parallel, with the user's credentials. Those that do not reply within
 *     `answerMsMax`, and those beyond `askedMax`, are reported as missing.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { isFromFailoverJournal, type NodeEvent } from '../journal/events.ts';
import {
  describeEvent,
  type EventKind,
  type EventLevel,
  mergeEvents,
} from '../journal/timeline.ts';
import type { ConsoleHost } from './host.ts';
import { fieldsOf, itemsOf, type Json } from './json.ts';
import { errorOf } from './login.ts';
import type { RemoteNodes } from './remote-nodes.ts';
import { endpointText, type KnownNode } from './subject.ts';

const answerMsMax = 2000;
const askedMax = 100;
const eventsMax = 1000;

export interface TimeLineOptions {
  readonly host: ConsoleHost;
  readonly others: RemoteNodes;
  readonly nodes: readonly KnownNode[];
  /** This node's events. */
  readonly events: readonly NodeEvent[];
  /** Maps node identifiers to addresses. */
  readonly names: ReadonlyMap<string, string>;
  readonly fromMs: number;
  readonly toMs: number;
}

interface NodeEvents {
  readonly from: KnownNode;
  readonly events: readonly NodeEvent[];
}

interface Missing {
  readonly node: string;
  readonly why: string;
}

export function askForTimeLine(options: TimeLineOptions, done: (line: Json) => void): void {
  const { events, host, nodes } = options;
  const collected: NodeEvents[] = nodes
    .filter(({ isHere }) => isHere)
    .map((from) => ({ from, events }));
  const missing: Missing[] = [];
  const waiting = new Set(nodes.filter(({ isHere }) => !isHere));
  const finish = (): void => {
    limit.cancel();
    for (const { endpoint } of waiting)
      missing.push({ node: endpointText(endpoint), why: 'No reply' });
    waiting.clear();
    done(joined(options, collected, missing));
  };
  const limit = host.platform.clock.after(answerMsMax, finish);
  for (const other of [...waiting].slice(askedMax)) {
    waiting.delete(other);
    missing.push({
      node: endpointText(other.endpoint),
      why: `Not queried: the limit is ${askedMax} nodes`,
    });
  }
  const took = (other: KnownNode, result: readonly NodeEvent[] | string): void => {
    if (!waiting.delete(other)) return;
    if (typeof result === 'string')
      missing.push({ node: endpointText(other.endpoint), why: result });
    else collected.push({ from: other, events: result });
    if (waiting.size === 0) finish();
  };
  for (const other of waiting) ask(options, other, (result) => took(other, result));
  if (waiting.size === 0) host.platform.clock.soon(finish);
}

function ask(
  { fromMs, others, toMs }: TimeLineOptions,
  { endpoint }: KnownNode,
  took: (result: readonly NodeEvent[] | string) => void,
): void {
  const journal = ['JOURNAL', String(eventsMax), String(fromMs), String(toMs)];
  others.run(endpoint, [journal], ([reply]) => {
    const error = errorOf(reply);
    if (error === undefined) took(itemsOf(reply).map(eventOf).reverse());
    else if (error.startsWith('ERR unknown command')) {
      others.run(endpoint, [['SLOWLOG', 'GET', '128']], ([slow]) => {
        took(errorOf(slow) ?? slowEvents(slow, fromMs, toMs));
      });
    } else took(error.replace(/^ERR /, ''));
  });
}

/** Builds the timeline, merging events that several nodes have reported. */
function joined(
  { names }: TimeLineOptions,
  collected: readonly NodeEvents[],
  missing: readonly Missing[],
): Json {
  const own = collected.flatMap(({ events, from }) =>
    events
      .filter((event) => !isFromFailoverJournal(event))
      .map(({ atMs, kind, level, reason, text }) => ({
        at: atMs,
        node: endpointText(from.endpoint),
        kind,
        level,
        text,
        reason,
      })),
  );
  const addresses = new Map(names);
  const observedEvent = collected.flatMap(({ events, from }) => {
    addresses.set(from.id, endpointText(from.endpoint));
    const noted = events.filter(isFromFailoverJournal);
    // A node name that is not an ID of 40 hexadecimal digits is already an address.
    for (const { node } of noted) {
      if (!addresses.has(node) && !/^[\da-f]{40}$/.test(node)) addresses.set(node, node);
    }
    return noted.map((event) => ({ ...event, witness: from.id }));
  });
  const common = mergeEvents(observedEvent).map((moment) => {
    const { kind, level, reason, text } = describeEvent(moment, addresses);
    const node = addresses.get(moment.witness) ?? '';
    return { at: moment.atMs, node, kind, level, text: quiet(text), reason };
  });
  const all = [...own, ...common].sort((one, other) => one.at - other.at);
  return {
    events: all.slice(-eventsMax),
    missing: missing.map(({ node, why }) => ({ node, why })),
    isCut: all.length > eventsMax,
  };
}

/**
 * Converts upper-case words to lower case. Upper case serves as emphasis in a terminal, but the
 * console shows the event's severity level instead.
 */
function quiet(text: string): string {
  return text.replace(/\b[A-Z]{2,}(?: [A-Z]{1,})*\b/g, (words) => asciiLower(words));
}

// Parsing other nodes' replies.

function eventOf(reply: Json): NodeEvent {
  const fields = fieldsOf(reply);
  const text = (name: string): string => String(fields.get(name) ?? '');
  return {
    atMs: Number(fields.get('timestamp-ms')),
    event: text('event'),
    node: text('node'),
    detail: text('detail'),
    kind: text('kind') as EventKind,
    level: text('level') as EventLevel,
    text: text('text'),
    reason: text('reason'),
  };
}

/**
 * Converts a SLOWLOG GET reply. An entry is `[id, seconds, microseconds, [words], client, name]`.
 */
function slowEvents(reply: Json, fromMs: number, toMs: number): NodeEvent[] {
  return itemsOf(reply)
    .map((entry): NodeEvent => {
      const [, seconds, us, words, client] = itemsOf(entry);
      return {
        atMs: Number(seconds) * 1000,
        event: '',
        node: '',
        detail: '',
        kind: 'slow',
        level: 'warning',
        reason: `client ${String(client ?? '')}`,
        text: `${Number(us) / 1000} ms: ${itemsOf(words).map(String).join(' ')}`,
      };
    })
    .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
    .reverse();
}
