import assert from 'node:assert/strict';
import { testScenarios } from '../../../common/base/scenarios.conformance.ts';
import { serverPort } from '../simulation.ts';
import { type DataMember, Group, primaryName, type SentinelMember } from './group.ts';

const seed = 1;

testScenarios('src/platforms/sim/sentinel/scenarios', () => {
  let stateMachine: RecoveryContext | undefined;
  return ([verb, ...words]) => {
    if (verb === 'group') stateMachine = new RecoveryContext(words);
    assert(stateMachine !== undefined, 'scenario: it begins with a group');
    if (verb !== 'group') stateMachine.order(verb, words);
    return verb === 'group' || verb === 'run' ? stateMachine.news() : [];
  };
});

type Member = DataMember | SentinelMember;

class RecoveryContext {
  readonly #group: Group;
  readonly #members: ReadonlyMap<string, Member>;
  readonly #heard = new Map<Member, number>();

  /** `words` are settings such as `servers=3 sentinels=3 quorum=2`. */
  constructor(words: readonly string[]) {
    const plan = Object.fromEntries(words.map((word) => word.split('=')));
    this.#group = new Group(seed, {
      shards: [Number(plan.servers)],
      sentinels: Number(plan.sentinels),
      quorum: Number(plan.quorum),
    });
    const { sentinels, servers } = this.#group;
    this.#members = new Map([...servers, ...sentinels].map((each) => [each.machine.name, each]));
    this.#group.settle();
    this.news();
  }

  order(verb: string, words: readonly string[]): void {
    const { wire } = this.#group.world;
    const members = words.map((name) => this.#members.get(name));
    const machines = members.flatMap((member) => member?.machine ?? []);
    const [first, ...others] = machines;
    if (verb === 'run') this.#group.advance(Number(words[0]) * 1000);
    else if (verb === 'kill') for (const machine of machines) machine.stop();
    else if (verb === 'start') for (const member of members) member?.boot();
    else if (verb === 'pause') for (const machine of machines) machine.pause();
    else if (verb === 'resume') for (const machine of machines) machine.resume();
    else if (verb === 'fill') for (const member of members) this.#fill(member, true);
    else if (verb === 'empty') for (const member of members) this.#fill(member, false);
    else if (verb === 'cut') {
      for (const other of others) {
        wire.cut(first, other);
        wire.cut(other, first);
      }
    } else if (verb === 'heal') {
      const all = [...this.#members.values()].map(({ machine }) => machine);
      for (const one of all) for (const other of all) if (one !== other) wire.heal(one, other);
    } else this.#record(verb, words);
  }

  #fill(member: Member | undefined, isDiskFull: boolean): void {
    if (member !== undefined) member.isDiskFull = isDiskFull;
  }

  /** Sends an operator's command to a server or a Sentinel. */
  #record(name: string, words: readonly string[]): void {
    const member = this.#members.get(name);
    assert(member !== undefined, `scenario: ${name} is there`);
    this.#group.order(member.machine, 'node' in member ? 26_379 : serverPort, words);
  }

  /**
   * Returns all Sentinel events since the last call, followed by the primary that the Sentinels
   * report to clients.
   */
  news(): string[] {
    const lines: string[] = [];
    for (const sentinel of this.#group.sentinels) {
      const { lines: all, name } = sentinel.machine;
      for (const line of all.slice(this.#heard.get(sentinel) ?? 0)) {
        const found = /:(\d\d):(\d\d\.\d)\d\d [#*] ([+-].*)$/.exec(line);
        if (found === null) continue;
        const seconds = Number(found[1]) * 60 + Number(found[2]);
        lines.push(`${seconds.toFixed(1)} ${name}: ${this.#named(found[3])}`);
      }
      this.#heard.set(sentinel, all.length);
    }
    const running = this.#group.sentinels.filter(({ machine }) => machine.isRunning);
    const reportedPrimary = running
      .map((each) => this.#named(each.reportedPrimary()))
      .filter((name) => name !== '');
    lines.sort((one, other) => Number.parseFloat(one) - Number.parseFloat(other));
    return [...lines, `clients are sent to ${[...new Set(reportedPrimary)].join(', ')}`];
  }

  /** Replaces addresses and IDs with names. */
  #named(text: string): string {
    let named = text;
    for (const [name, { machine }] of this.#members) {
      named = named.replaceAll(new RegExp(`\\b${machine.address}\\b`, 'g'), name);
    }
    for (const { machine, node } of this.#group.sentinels) {
      const id = node?.sentinel.state.myId;
      if (id !== undefined) named = named.replaceAll(id, machine.name);
    }
    return named
      .replaceAll(/ ?\b(\w+):(?:6379|26379) \1 (?:6379|26379)/g, ' $1')
      .replaceAll(/ (?:6379|26379)\b/g, '')
      .replaceAll(` @ ${primaryName}`, ' of')
      .replaceAll(/sentinel (\w+) \1\b/g, 'sentinel $1');
  }
}
