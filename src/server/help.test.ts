/** Compares HELP of all container commands with digests of Redis 7.2.6's output. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../common/base/bytes.ts';
import { sha1Hex } from '../common/base/sha1.ts';
import { helpLines } from '../topologies/cluster/help.ts';
import { sentinelHelp } from '../topologies/sentinel/help.ts';
import { TestServer } from './testing.ts';

const digests: Record<string, string> = {
  ACL: '1e1b49e3f873b0f37df1dc21dcc241da49af5447',
  CLIENT: 'c82b244ba204df7cfc46c485d830802af711914f',
  COMMAND: '05c58210249fd47d9013b18bc13a5d745daff6b5',
  CONFIG: 'e8625e0ad63c7292bd6f81a1ba834bb406c154de',
  // Excludes unsupported subcommands such as MALLCTL, RESTART and LEAK.
  DEBUG: '19604e5112839045547d2c54aa46a50e8770e0b0',
  FUNCTION: 'd001b9248f731648a7626f2f7ecdde325e582b10',
  LATENCY: 'c643b9cb1f20a9df9d61b467aa35e179e1875e43',
  MEMORY: '3e0eadb8081bfede2714ad7f8158b3edbe5764e6',
  MODULE: 'b547d500c2ad9c7f7228716a4a9b122ba2c73327',
  OBJECT: '2b46826d3e4227f1c5b985a1e185752bff8e7194',
  PUBSUB: '02a76011c01930d96e145a7ffd5efe0f4f2028fa',
  SCRIPT: 'b0399955d50e0d856ccaecae5daf553a634f7332',
  SLOWLOG: '586e29e4e451daad8a8892a1e968e73e976b6877',
  XGROUP: '563311346ad546246578da72cdd310f1358cc75d',
  XINFO: '90476c645de912731a36b616bf4e90c9a4b101cf',
};

function digestOf(lines: readonly string[]): string {
  const bytes = latin1Bytes(lines.join('\n'));
  return sha1Hex(bytes, 0, bytes.length);
}

/** Removes ACL's role subcommands, which Redis 7.2.6 lacks. Each has one line of description. */
function withoutRoles(lines: readonly string[]): string[] {
  const isRole = (line = ''): boolean => /^((DEL|GET|SET)ROLE|ROLES)\b/.test(line);
  return lines.filter((line, at) => !isRole(line) && !isRole(lines[at - 1]));
}

test('HELP matches Redis', () => {
  const server = new TestServer();
  server.server.config.decide('enable-debug-command', 'yes');
  const client = server.connect();
  for (const [name, digest] of Object.entries(digests)) {
    // MEMORY USAGE takes more samples than in Redis, and its help says so.
    const text = client.ask(name, 'HELP').replace('(default: 2048,', '(default: 5,');
    const lines = text.split(/\r\n\+?/);
    const [, head, ...rest] = lines.slice(0, -1);
    assert.match(head, new RegExp(`^${name} <subcommand> `));
    assert.deepEqual(rest.splice(-2), ['HELP', '    Print this help.']);
    assert.equal(digestOf(withoutRoles(rest)), digest, name);
  }
});

test('CLUSTER HELP and SENTINEL HELP match Redis, plus JOURNAL', () => {
  const own = (lines: readonly string[]): number => lines.indexOf('JOURNAL [<count>]');
  const [cluster, sentinel] = [helpLines, sentinelHelp].map((lines) => lines.slice(0, own(lines)));
  assert.equal(digestOf(cluster), '3d55a56cd9021ff8376de722ac75306704d0f39b');
  assert.equal(digestOf(sentinel), '39a4dfd3754c8bf7ea643dee1b2c6488b68a59dc');
});
