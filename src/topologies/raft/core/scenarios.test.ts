import { testScenarios } from '../../../common/base/scenarios.conformance.ts';
import type { Consensus } from './consensus.ts';
import type { CoreMessage, Effect } from './protocol.ts';
import { because } from './protocol.ts';
import { Lab, type Letter, labEntry } from './testing.ts';

type Words = readonly string[];

testScenarios('src/topologies/raft/core/scenarios', () => {
  let lab = new Lab([]);
  return ([verb, ...words]) => {
    if (verb === 'group') lab = new Lab([...words[0]], [...(words[1] ?? '')]);
    else if (Object.hasOwn(inputs, verb)) {
      for (const id of words[0]) lab.act(id, (core) => inputs[verb](core, words[1], lab));
    } else orders[verb](lab, words);
    return lab.lines.splice(0);
  };
});

/** What happens to each of the members that the first word names. */
const inputs: Record<string, (core: Consensus, word: string, lab: Lab) => readonly Effect[]> = {
  wait: (core, ms) => core.tick(Number(ms)),
  timeout: (core) => core.tick(1.5 * core.electionTimeoutMs),
  disconnect: (core, from) => core.disconnected(from),
  transfer: (core, to) => core.resign(because(`handing over to ${to}`, 'handover'), to),
  distrust: (core) => core.distrust(),
  write(core, _word, lab) {
    core.propose(labEntry(lab.get(core.id).log.lastIndex + 1, core.term));
    return [];
  },
  read(core, _word, lab) {
    lab.lines.push(`the read waits for round ${core.leadership?.beginReadIndex()}`);
    return [];
  },
  fsync(core, word, lab) {
    lab.get(core.id).isDiskSlow = word === 'stalls';
    return [];
  },
  compact(core, _word, lab) {
    core.snapshotStored(lab.get(core.id).log.baseAt(core.commitIndex));
    return [];
  },
  install(core, from, lab) {
    const { log } = lab.get(from);
    const base = log.baseAt(log.compactedIndex);
    const objections = core.objectTo(from, base);
    if (objections.length > 0) return objections;
    core.snapshotStored(base);
    return core.installed(from, base.index);
  },
  promote(core, id, lab) {
    const { membership } = lab.get(core.id).log;
    const members = membership.members.map((one) => ({
      ...one,
      isVoter: one.isVoter || one.id === id,
    }));
    if (core.mayChangeMembership) core.changeMembership({ ...membership, members });
    else lab.lines.push('the membership may not change yet');
    return [];
  },
};

const orders: Record<string, (lab: Lab, words: Words) => void> = {
  deliver(lab, [from, to, count = '99']) {
    for (let left = Number(count); left > 0; left--) {
      const letter = lab.take((one) => from.includes(one.from) && to.includes(one.to));
      if (letter === undefined) return;
      lab.lines.push(`${letter.from} -> ${letter.to}: ${describe(letter.message)}`);
      lab.deliver(letter);
    }
  },
  settle: (lab, [ids]) => settle(lab, ids, () => true),
  elect(lab, [id, voters]) {
    // The voters have not heard from a leader for a while, but do not campaign themselves.
    for (const voter of voters) {
      lab.get(voter).core.mayLead = false;
      lab.act(voter, (core) => core.tick(0.8 * core.electionTimeoutMs));
      lab.get(voter).core.mayLead = true;
    }
    lab.inFlight = [];
    lab.act(id, (core) => core.tick(1.5 * core.electionTimeoutMs));
    settle(lab, id + voters, ({ message }) => message.type.startsWith('requestVote'));
  },
  drop(lab) {
    lab.inFlight = [];
  },
  crash(lab, [ids, index]) {
    for (const id of ids) lab.get(id).restart(index === undefined ? undefined : Number(index));
    lab.inFlight = lab.inFlight.filter(({ from, to }) => !ids.includes(from) && !ids.includes(to));
  },
  restart: (lab, [id]) => lab.get(id).restart(),
  forge(lab, [from, to, term, previous, ...terms]) {
    const [prevLogIndex, prevLogTerm] = previous.split('/').map(Number);
    const entries = terms.map((one, i) => labEntry(prevLogIndex + 1 + i, Number(one)));
    const fields = { term: Number(term), prevLogIndex, prevLogTerm, leaderCommit: 0, entries };
    const message = { type: 'appendEntries', ...fields, round: 0, isVerified: false } as const;
    lab.deliver({ from, to, message });
  },
  show(lab) {
    for (const [id, { core, log }] of lab.members) {
      const integrity = core.integrity === 'sound' ? '' : ` (${core.integrity})`;
      const state = `${core.role}${integrity}, term ${core.term}, commit ${core.commitIndex}`;
      lab.lines.push(`${id}: ${state}, log ${log.terms.slice(1).join(' ')}`);
    }
  },
};

function settle(lab: Lab, ids: string, matches: (letter: Letter) => boolean): void {
  const next = (): Letter | undefined => {
    return lab.take((one) => ids.includes(one.from) && ids.includes(one.to) && matches(one));
  };
  for (let letter = next(); letter !== undefined; letter = next()) lab.deliver(letter);
}

function describe(message: CoreMessage): string {
  const term = `term ${message.term}`;
  switch (message.type) {
    case 'requestVote': {
      const last = `last ${message.lastLogIndex}/${message.lastLogTerm}`;
      return `${message.isPreVote ? 'PreVote' : 'RequestVote'} ${term}, ${last}`;
    }
    case 'requestVoteReply':
      return `${message.isGranted ? 'granted' : 'denied'}, ${term}`;
    case 'appendEntries': {
      const { entries, leaderCommit, prevLogIndex, prevLogTerm, round } = message;
      const list = entries.map((entry) => `${entry.index}/${entry.term}`).join(' ');
      const rest = `commit ${leaderCommit}${round > 0 ? `, round ${round}` : ''}`;
      return `AppendEntries ${term}, after ${prevLogIndex}/${prevLogTerm} [${list}], ${rest}`;
    }
    case 'appendEntriesReply': {
      const { durableIndex, matchIndex, rejectedIndex } = message;
      if (rejectedIndex > 0) return `rejected ${rejectedIndex}, try ${matchIndex}, ${term}`;
      return `matches ${matchIndex}, fsynced ${durableIndex}, ${term}`;
    }
    default:
      return `TimeoutNow ${term}`;
  }
}
