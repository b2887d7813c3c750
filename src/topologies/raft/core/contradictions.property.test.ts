import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { integrities } from './membership.ts';
import type { CoreMessage } from './protocol.ts';
import { Lab, labEntry } from './testing.ts';

const small = fc.oneof(
  { arbitrary: fc.nat(5), weight: 20 },
  { arbitrary: fc.constant(2 ** 53 - 1), weight: 1 },
);
const flag = fc.boolean();
const integrity = fc.constantFrom(...integrities);
const type = <Type extends string>(name: Type) => fc.constant(name);

const appendEntries = fc
  .record({
    term: small,
    prevLogIndex: small,
    prevLogTerm: small,
    leaderCommit: small,
    round: small,
    isVerified: flag,
    terms: fc.array(small, { maxLength: 3 }),
  })
  .map(({ terms, ...fields }): CoreMessage => {
    const entries = terms.map((term, i) => labEntry(fields.prevLogIndex + 1 + i, term));
    return { type: 'appendEntries', ...fields, entries };
  });

const anyMessage = fc.oneof(
  appendEntries,
  appendEntries,
  fc.record({ type: type('timeoutNow'), term: small }),
  fc.record({
    type: type('requestVote'),
    term: small,
    isPreVote: flag,
    isTransfer: flag,
    lastLogIndex: small,
    lastLogTerm: small,
  }),
  fc.record({
    type: type('requestVoteReply'),
    term: small,
    isPreVote: flag,
    isGranted: flag,
    integrity,
  }),
  fc.record({
    type: type('appendEntriesReply'),
    term: small,
    rejectedIndex: small,
    matchIndex: small,
    durableIndex: small,
    round: small,
    integrity,
  }),
);

test('no sequence of messages stops a member or changes a committed entry', async () => {
  const ids = fc.constantFrom('aa', 'ab', 'ba', 'bb', 'bc', 'ca', 'cb');
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(ids, anyMessage, fc.nat(3)), { maxLength: 30, size: 'max' }),
      (letters) => {
        const lab = new Lab(['a', 'b', 'c']);
        lab.act('a', (core) => core.tick(1000));
        while (lab.inFlight.length > 0) lab.deliver(lab.inFlight.splice(0, 1)[0]);
        for (const [[from, to], message, next] of letters) {
          const { core, log } = lab.get(to);
          const committed = log.terms.slice(0, core.commitIndex + 1);
          lab.deliver({ from, to, message });
          if (next === 1) lab.act(to, (one) => one.tick(1000));
          if (next === 2) for (const letter of lab.inFlight.splice(0)) lab.deliver(letter);
          assert.deepEqual(log.terms.slice(0, committed.length), committed);
          assert.ok(core.commitIndex <= log.lastIndex && log.lastTerm <= core.term);
          assert.ok(Number.isSafeInteger(core.term + 1));
        }
      },
    ),
    { numRuns: 1000 },
  );
});
