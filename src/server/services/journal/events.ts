/**
 * Collects a node's events for a time range. The sources are the node's cluster, Raft or Sentinel
 * failover journal, the slow log, the latency monitor and the node's notes. The notes record log
 * lines, configuration changes, evictions, pauses and stalls.
 */

import type { User } from '../../../database/engine/acl/user.ts';
import type { CommandLogEntry } from '../../../database/engine/stats/command-log.ts';
import type { JournalHost } from './host.ts';
import { eventOfLogLine } from './log-events.ts';
import type { Note } from './notes.ts';
import { describeEvent, type EventText, mergeEvents, type ObservedEvent } from './timeline.ts';

/**
 * `event`, `node` and `detail` are set only for an event from a failover journal. For other events
 * they are empty, except that a command which blocked the server has the `event` `blocked`.
 */
export interface NodeEvent extends EventText {
  readonly atMs: number;
  readonly event: string;
  readonly node: string;
  readonly detail: string;
}

/** Returns true for an event that other nodes may report too, and that has a template. */
export function isFromFailoverJournal({ event }: { readonly event: string }): boolean {
  return event !== '' && event !== 'blocked';
}

const slowMax = 1000;
const wordsMax = 200;
const secondMs = 1000;
const usPerMs = 1000;
/** Latency events that the slow log already covers. */
const reportedElsewhere: ReadonlySet<string> = new Set(['command', 'fast-command']);

/** A time range, and the user who asks for its events. */
export interface EventQuery {
  readonly fromMs: number;
  readonly toMs: number;
  readonly user: User | undefined;
}

/** Returns the events of the range, oldest first. */
export function eventsOf(
  { engine, log }: JournalHost,
  journal: readonly ObservedEvent[],
  { fromMs, toMs, user }: EventQuery,
): NodeEvent[] {
  const isThen = ({ atMs }: { readonly atMs: number }): boolean => atMs >= fromMs && atMs <= toMs;
  const moments = mergeEvents(journal.filter(isThen));
  const pauses = [...engine.latency.events].flatMap(([name, { samples }]) =>
    reportedElsewhere.has(name) ? [] : samples.map((sample) => heldUp(name, sample)),
  );
  const readsSlowLog = ['slowlog|get', 'commandlog|get'].some((name) =>
    engine.acl.allows(user, [name]),
  );
  const shown = (entry: CommandLogEntry): CommandLogEntry =>
    readsSlowLog ? entry : { ...entry, name: '', words: entry.words.slice(0, 1) };
  return [
    ...moments.map((moment) => ({ ...moment, ...describeEvent(moment, new Map()) })),
    ...log.notes.between(fromMs, toMs).flatMap(noted),
    ...engine.logs.slow.latest(slowMax).map(shown).map(slow).filter(isThen),
    ...engine.logs.blockers.entries.map(shown).map(blocked).filter(isThen),
    ...pauses.filter(isThen),
  ].sort((one, other) => one.atMs - other.atMs);
}

function own(atMs: number, eventText: EventText): NodeEvent {
  return { atMs, event: '', node: '', detail: '', ...eventText };
}

function slow({ address, atMs, name, value, words }: CommandLogEntry): NodeEvent {
  const command = words.join(' ');
  const shown = command.length > wordsMax ? `${command.slice(0, wordsMax)}...` : command;
  const client = name === '' ? address : `${address} (${name})`;
  return own(atMs, {
    kind: 'slow',
    level: 'warning',
    text: `${durationText(value / usPerMs)}: ${shown}`,
    reason: client === '' ? 'called by a script' : `client ${client}`,
  });
}

function blocked(entry: CommandLogEntry): NodeEvent {
  const duration = durationText(entry.value / usPerMs);
  const text = `the server was blocked for ${duration} by ${entry.words.join(' ')}`;
  const reason = entry.address === '' ? 'run by the server itself' : slow(entry).reason;
  return {
    ...own(entry.atMs, { kind: 'pause', level: 'warning', text, reason }),
    event: 'blocked',
  };
}

function heldUp(name: string, { atSeconds, ms }: { atSeconds: number; ms: number }): NodeEvent {
  const text = `the server was blocked for ${durationText(ms)}`;
  return own(atSeconds * secondMs, { kind: 'pause', level: 'warning', text, reason: name });
}

function noted({ atMs, count, event, text, topic }: Note): NodeEvent[] {
  const of = (eventText: EventText): NodeEvent[] => [own(atMs, eventText)];
  switch (event) {
    case 'notice':
    case 'warning':
      return of(eventOfLogLine(event === 'warning', text, topic));
    case 'config':
      return of({ kind: 'config', level: 'info', text, reason: '' });
    case 'evicted':
      return of({
        kind: 'eviction',
        level: 'warning',
        reason: 'maxmemory reached',
        text: `${count} keys evicted`,
      });
    case 'paused':
      return of({
        kind: 'pause',
        level: 'warning',
        reason: 'CLIENT PAUSE, a failover or shutdown',
        text: `commands are paused for up to ${durationText(count)}`,
      });
    case 'stalled':
      return of({
        kind: 'pause',
        level: 'warning',
        text: `the server was blocked for ${durationText(count)}`,
        reason: 'a slow command, garbage collection or a system stall',
      });
  }
}

function durationText(ms: number): string {
  return ms < secondMs ? `${Number(ms.toPrecision(3))} ms` : `${(ms / secondMs).toFixed(1)} s`;
}
