/** Presents a log line as a journal event. A warning without a topic has the kind `state`. */
import type { Note } from './notes.ts';
import type { EventKind, EventLevel, EventText } from './timeline.ts';

const topics: Readonly<Record<NonNullable<Note['topic']>, readonly [EventKind, EventLevel]>> = {
  life: ['life', 'info'],
  save: ['save', 'info'],
  saveFailure: ['save', 'error'],
  sync: ['sync', 'info'],
  reach: ['reach', 'warning'],
  failover: ['failover', 'warning'],
  replay: ['writes', 'info'],
  lostWrites: ['writes', 'error'],
};

export function eventOfLogLine(isWarning: boolean, line: string, topic: Note['topic']): EventText {
  if (topic === undefined) return { kind: 'state', level: 'warning', text: line, reason: '' };
  const [kind, level] = topics[topic];
  // Split a line such as the following into the event's text and its reason:
  // `Full sync for replica 10.0.0.2:6379: offset 7 has fallen out of the replication backlog`
  const [, text = line, reason = ''] =
    /^(Full sync .*?[^ ]:\d+|[^:]*failed): (.*)$/.exec(line) ?? [];
  return { kind, level: isWarning && level === 'info' ? 'warning' : level, text, reason };
}
