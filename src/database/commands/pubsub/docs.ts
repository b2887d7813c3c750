/** COMMAND DOCS entries for the Pub/Sub commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import { multiple, optional, pattern, string } from '../../engine/registry/argument-docs.ts';
import type { pubsubRows } from './rows.ts';

export const pubsubDocs: DocsOf<typeof pubsubRows> = {
  psubscribe: {
    summary: 'Subscribe to channels that match glob patterns',
    complexity: 'O(N), N = patterns',
    arguments: [multiple(pattern('pattern'))],
  },
  publish: {
    summary: 'Publish a message to a channel',
    complexity: 'O(N+M), N = subscribers of the channel, M = pattern subscriptions',
    arguments: [string('channel'), string('message')],
  },
  pubsub: {
    summary: 'Inspect the state of Pub/Sub',
    complexity: 'Depends on the subcommand',
    subcommands: {
      channels: {
        summary: 'List the channels that have subscribers',
        complexity: 'O(N), N = channels with subscribers',
        arguments: [optional(pattern('pattern'))],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      numpat: { summary: 'Count the distinct patterns that have subscribers', complexity: 'O(1)' },
      numsub: {
        summary: 'Count the subscribers of each given channel',
        complexity: 'O(N), N = channels requested',
        arguments: [optional(multiple(string('channel')))],
      },
      shardchannels: {
        summary: 'List the shard channels that have subscribers',
        complexity: 'O(N), N = shard channels with subscribers',
        arguments: [optional(pattern('pattern'))],
      },
      shardnumsub: {
        summary: 'Count the subscribers of each given shard channel',
        complexity: 'O(N), N = shard channels requested',
        arguments: [optional(multiple(string('shardchannel')))],
      },
    },
  },
  punsubscribe: {
    summary: 'Unsubscribe from the given patterns, or from all patterns if none is given',
    complexity: 'O(N), N = patterns',
    arguments: [optional(multiple(pattern('pattern')))],
  },
  spublish: {
    summary: 'Publish a message to a shard channel',
    complexity: 'O(N), N = subscribers of the shard channel',
    arguments: [string('shardchannel'), string('message')],
  },
  ssubscribe: {
    summary: 'Subscribe to shard channels',
    complexity: 'O(N), N = shard channels',
    arguments: [multiple(string('shardchannel'))],
  },
  subscribe: {
    summary: 'Subscribe to channels',
    complexity: 'O(N), N = channels',
    arguments: [multiple(string('channel'))],
  },
  sunsubscribe: {
    summary:
      'Unsubscribe from the given shard channels, or from all shard channels if none is given',
    complexity: 'O(N), N = shard channels',
    arguments: [optional(multiple(string('shardchannel')))],
  },
  unsubscribe: {
    summary: 'Unsubscribe from the given channels, or from all channels if none is given',
    complexity: 'O(N), N = channels',
    arguments: [optional(multiple(string('channel')))],
  },
};
