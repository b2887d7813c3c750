/**
 * Canonical forms of introspection replies, without the values that always differ between servers,
 * such as addresses, times and memory usage.
 */
import type { Reply } from '../../../src/common/resp/reply.ts';
import { observerAt } from './step.ts';

/** The CLIENT LIST fields that are compared. */
const clientFields =
  /^(name|flags|db|sub|psub|ssub|multi|cmd|user|redir|resp|events|lib-name|lib-ver)=/;

/**
 * Returns the CLIENT LIST lines of the test's permanent connections. They are sorted by ID, because
 * Redis rotates its client list. The `w` in `events` is dropped, because a pending write depends on
 * how fast the kernel accepted earlier replies.
 */
export function clientsText(text: string): string {
  const lines = text.split('\n').filter((line) => /^id=(?!.* flags=S )/.test(line));
  return lines
    .sort((one, other) => Number.parseInt(one.slice(3), 10) - Number.parseInt(other.slice(3), 10))
    .slice(0, observerAt)
    .map((line) => {
      const fields = line.split(' ').filter((field) => clientFields.test(field));
      return fields.join(' ').replace('events=rw', 'events=r');
    })
    .join('\n');
}

/**
 * The INFO lines that depend on the commands sent. `unsteadyLines` excludes two of them. The number
 * of CLIENT LIST calls depends on timing, and INFO's own statistics depend on its earlier replies.
 */
const infoLines =
  /^(db\d+:|errorstat_|cmdstat_|keyspace_(hits|misses):|expired_keys:|total_error_replies:|pubsub(_channels|_patterns|shard)|# (Keyspace|Errorstats|Commandstats))/;
const unsteadyLines = /^cmdstat_(client\|list|info)/;

export function infoText(text: string): string {
  const lines = text.split('\r\n');
  return lines
    .filter((line) => infoLines.test(line) && !unsteadyLines.test(line))
    .map((line) => line.replace(/(avg_ttl|usec|usec_per_call)=-?[\d.]+,?/g, ''))
    .map((line) => line.replace(/,slowlog_.*/, ''))
    .sort()
    .join('\n');
}

/** Fields that contain prose, and `subcommands`, which are queried individually. */
const prose = /^(summary|complexity|notes|history|subcommands|replaced_by)$/;

/** Returns the canonical form of a COMMAND INFO or COMMAND DOCS reply. */
export function describedText(reply: Reply, depth = 0): string {
  switch (reply.is) {
    case 'map':
      return `{${reply.entries
        .map(([key, value]) => `${wordOf(key)}: ${valueText(key, value, depth)}`)
        .join()}}`;
    case 'set':
      return reply.items.map((item) => describedText(item, depth + 1)).join();
    case 'array': {
      const isOfSubcommands = reply.items.some(
        (item) => item.is === 'array' && depth > 0 && wordOf(item.items[0]).includes('|'),
      );
      if (isOfSubcommands) return 'subcommands';
      const texts = reply.items.map((item, i) => valueText(reply.items[i - 1], item, depth));
      return `[${texts.join()}]`;
    }
    default:
      return wordOf(reply);
  }
}

function valueText(key: Reply | undefined, value: Reply, depth: number): string {
  return prose.test(wordOf(key)) ? '…' : describedText(value, depth + 1);
}

function wordOf(reply: Reply | undefined): string {
  if (reply === undefined) return '';
  if (reply.is === 'bulk') return Buffer.from(reply.bytes).toString('latin1');
  if (reply.is === 'simple') return `+${reply.text}`;
  return reply.is === 'integer' ? String(reply.value) : reply.is;
}

/** Reduces each SLOWLOG GET entry to its ID, arguments and client name. */
export function slowText(reply: Reply, text: (reply: Reply) => string): string {
  if (reply.is !== 'array') return text(reply);
  const entries = reply.items.map((entry) => {
    if (entry.is !== 'array') return text(entry);
    const [id, , , words, , name] = entry.items;
    return [id, words, name].map(text).join(' ');
  });
  return entries.join('\n');
}
