/**
 * Sends the commands of the differential test and the request fuzzer to a simulated Raft group
 * whose clocks differ, and whose members restart, load snapshots and take turns as the leader. The
 * members must never differ.
 *
 * STARLING_FUZZ sets the number of batches of about 200 commands, and STARLING_FUZZ_SEED the seed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { encodeRequests } from '../../src/common/resp/request-writer.ts';
import { Group } from '../../src/platforms/sim/raft/group.ts';
import type { RaftMember } from '../../src/platforms/sim/raft/member.ts';
import { ownCommandTable } from '../compat/differential/commands.ts';
import { Generator } from '../compat/differential/generator.ts';
import type { Words } from '../compat/differential/wire.ts';
import { mutated } from './mutation.ts';
import { clockFamily, moduleFamily, searchFamily } from './raft-families.ts';

const seed = Number(process.env.STARLING_FUZZ_SEED ?? 1);
const batches = Number(process.env.STARLING_FUZZ ?? extent(15, 40));
const table = [...ownCommandTable, clockFamily, moduleFamily, searchFamily];
const args = ['--raft-log-size', '60000', '--proto-max-bulk-len', '1mb'];
const documents = [
  '{"a":1,"b":{"a":0.1},"l":[1,"x"],"t":"cats"}',
  '{"a":2.5,"t":"running"}',
  '[true]',
];
/** These would lock the test out, or stop keys from expiring. */
const unwanted =
  /^(acl|auth|shutdown|client (pause|kill)|debug set-active|config set .*(pass|max))/i;

function mayBeSent(words: Words): boolean {
  return !unwanted.test(words.join(' '));
}

/** Sends a batch to a random member, sometimes with stale reads, and sometimes damaged. */
function sendBatch(group: Group, generator: Generator): Words[] {
  const { prng } = generator;
  const client = group.connect(prng.pick(group.members));
  const draw = (): Words[] =>
    generator.batch().commands.map(({ words }) => {
      return words.map((word) => (word === 'DOCUMENT' ? prng.pick(documents) : word));
    });
  const batch = [...(prng.chance(0.3) ? [['RAFT', 'STALEREADS']] : []), ...draw()];
  const bytes = encodeRequests(batch);
  const isDamaged = prng.chance(0.1);
  const sent = isDamaged ? mutated(bytes, encodeRequests(draw()), prng) : bytes;
  client.connection?.write(sent, 0, sent.length);
  client.send(['RESET'], ['ECHO', 'the end']);
  // A damaged or blocking command may never be answered.
  group.world.runUntil(() => client.isLost || client.replies.at(-1) === 'the end', 1_000_000);
  client.close();
  return batch;
}

function disturb(group: Group, member: RaftMember, prng: Prng): void {
  const choice = prng.below(12);
  if (choice === 0) group.ask(member, 'RAFT', 'TRANSFER');
  else if (choice === 1) group.ask(member, 'DEBUG', 'RELOAD');
  else if (choice === 2) member.machine.clockSkewMs = prng.below(1900);
  else if (choice === 3) group.advance(prng.below(1500));
  else if (choice <= 5) {
    member.machine.stop();
    if (choice === 5 && prng.chance(0.5)) member.corrupt('snapshot-', 0.5);
    member.boot();
  }
  group.settle();
}

test('the members of a Raft group agree after random commands, restarts and snapshots', () => {
  const prng = new Prng(seed);
  const generator = new Generator(prng, '2', mayBeSent, table);
  const group = new Group(seed, { args });
  let keys = 0;
  for (const { machine } of group.members) machine.clockSkewMs = prng.below(1900);
  for (let i = 0; i < batches; i++) {
    const batch = sendBatch(group, generator);
    disturb(group, prng.pick(group.members), prng);
    let reply = group.ask(group.leader, 'RAFT', 'COMPARE');
    if (String(reply).includes('loading')) {
      // A member that has just loaded a snapshot builds its indexes at its next tick.
      group.advance(500);
      reply = group.ask(group.leader, 'RAFT', 'COMPARE');
    }
    const problem = group.alarms[0] ?? (typeof reply === 'number' ? undefined : String(reply));
    const key = /key "(.*?)"/.exec(problem ?? '')?.[1];
    const suspects = batch
      .filter((words) => words.some((word) => word === key))
      .map((words) => words.join(' '));
    assert.equal(problem, undefined, `batch ${i}: ${problem}\n${suspects.join('\n')}`);
    keys += Number(reply);
  }
  assert(keys > 10 * batches, 'the commands leave data');
  const lines = group.members.flatMap(({ machine }) => machine.lines);
  assert(lines.some((line) => /Loaded the Raft snapshot at entry \d\d/.test(line)));
});
