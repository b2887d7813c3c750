/**
 * Whatever the server accepts survives a rewrite and a restart with the same effect. Otherwise the
 * setting or the rewrite is refused, and no message shows a password. The configurations are
 * generated, and spread over a file, included files and the command line.
 */
import assert from 'node:assert/strict';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import type { DirectiveRow } from '../../../database/engine/config/directive.ts';
import { directives } from '../../../database/engine/config/directives/table.ts';
import { quote } from '../../../database/engine/config/split-args.ts';
import { ConfiguredNode, mainFile } from './testing.ts';

const seeds = Number(process.env.STARLING_CONFIG_SEEDS ?? 36);

const modes = {
  standalone: '',
  replica: 'replicaof 10.9.9.9 6379',
  cluster: 'cluster-enabled yes',
  raft: 'raft-members ADDRESS:6379',
  shards: 'raft-members ADDRESS:6379\ncluster-enabled yes',
  sentinel: 'sentinel monitor m 10.9.9.9 6379 2',
};

type Mode = keyof typeof modes;

const passwords = ['s3cret', 'a s3cret', '"s3cret\\\n', '#s3cret\xe9\0'];
const oddTexts = [
  '',
  ' ',
  'word',
  'a b',
  '10.0.0.1 ',
  'a,b=c',
  '"\'\\',
  'a\r\nport 1',
  '#\xe9',
  'a\0b',
];
const ownValues: Readonly<Record<string, readonly string[]>> = {
  'client-output-buffer-limit': ['normal 1gb 0 0', 'replica 0 0 0 pubsub 1mb 1mb 5'],
  dir: ['/etc', '/etc/d', 'd', '..'],
  'latency-tracking-info-percentiles': ['', '50 99.999', '1e-9'],
  masterauth: ['', ...passwords],
  'notify-keyspace-events': ['', 'KEA', 'An'],
  'oom-score-adj-values': ['0 200 800', '1 2 3'],
  requirepass: ['', ...passwords],
  save: ['', '900 1', '300 10 60 5'],
};

/** These would cut off or starve the test's client, or are meant for one start only. */
const excluded =
  /^(bind|port|protected-mode|replicaof|daemonize|log(file|level)|aclfile|databases|max(clients|memory)|cluster-(enabled|join|databases)|raft-(members|clone)|restore-.*|enable-.*|tls-port|key-load-delay|rdb-key-save-delay)$/;
const rows = Object.entries<DirectiveRow>(directives).filter(([name]) => !excluded.test(name));
const frequent = rows.filter(([name]) => name in ownValues || name === 'hz');
const texts = rows.filter(([, { kind }]) => kind === 'text');

function someValue([name, row]: readonly [string, DirectiveRow], random: Prng): string {
  if (name in ownValues) return random.pick(ownValues[name]);
  if (row.kind === 'bool') return random.pick(['yes', 'no', 'YES']);
  if (row.kind === 'enum' || row.kind === 'flags') return random.pick(row.choices);
  if (row.kind !== 'integer') return random.pick(oddTexts);
  return String(random.pick([row.default, row.default + 1, row.min ?? 0]));
}

function someUser(random: Prng): string[] {
  const name = random.pick(['default', 'default', 'app', '"it\'s']);
  const login = random.pick([
    ['nopass'],
    [`>${random.pick(passwords)}`],
    ['resetpass', `>${random.pick(passwords)}`],
  ]);
  const rights = name === 'default' ? ['+@all', '~*', '&*'] : ['+get', '(~a"b +set)'];
  return [name, 'on', ...login, ...rights];
}

/** Each case draws from a few directives, so that its sources and commands overlap. */
class Generator {
  readonly #random: Prng;
  readonly #rows: readonly (readonly [string, DirectiveRow])[];

  constructor(random: Prng) {
    this.#random = random;
    this.#rows = [frequent, frequent, frequent, texts, rows, rows].map((from) => random.pick(from));
  }

  setting(): string[] {
    const row = this.#random.pick(this.#rows);
    return [row[0], someValue(row, this.#random)];
  }

  /** Some lines are mistyped. */
  line(): string {
    const random = this.#random;
    const [name, ...args] = random.chance(0.15) ? ['user', ...someUser(random)] : this.setting();
    if (random.chance(0.03)) return `${name}${random.pick([' ', '=', 's '])}${args.join(' ')}`;
    return `${name} ${args.map(quote).join(' ')}`;
  }

  node(mode: Mode): ConfiguredNode {
    const random = this.#random;
    const some = (): string[] => Array.from({ length: random.below(3) }, () => this.line());
    const joined = (lines: string[]): string =>
      lines.join(random.pick(['\n', '\r\n'])) + random.pick(['', '\n', '\n# end']);
    const args = random.chance(0.3) ? this.setting() : [];
    const node = new ConfiguredNode({}, [
      ...(mode === 'sentinel' ? ['--sentinel'] : []),
      ...args.map((arg, i) => (i === 0 ? `--${arg}` : arg)),
    ]);
    const modeLines = modes[mode].replace('ADDRESS', node.machine.address);
    const [own, other] = random.chance(0.5) ? [modeLines, ''] : ['', modeLines];
    const fixed = ['port 6379', 'protected-mode no', 'enable-protected-configs yes', own];
    if (random.chance(0.15)) fixed.push('aclfile /etc/users.acl');
    const includes = ['include /etc/one.conf', ...some(), 'include /etc/d/*.conf'];
    node.edit(mainFile, joined([...fixed, ...some(), ...includes, ...some()]));
    node.edit('/etc/one.conf', joined([other, ...some()]));
    node.edit('/etc/d/a.conf', joined(some()));
    node.edit('/etc/d/b.conf', joined(some()));
    node.edit('/etc/users.acl', random.pick(['', 'user default on nopass ~* &* +@all']));
    return node;
  }

  command(mode: Mode): string[] {
    const random = this.#random;
    if (random.chance(0.25)) return ['ACL', 'SETUSER', ...someUser(random)];
    if (random.chance(0.05)) return ['ACL', 'DELUSER', 'app'];
    if (mode === 'sentinel') {
      const name = random.pick(['announce-ip', 'sentinel-user', 'auth-pass', 'quorum']);
      const target = /^(auth|quorum)/.test(name) ? ['SET', 'm'] : ['CONFIG', 'SET'];
      return ['SENTINEL', ...target, name, random.pick([...oddTexts, '1', '3'])];
    }
    if (random.chance(0.85)) return ['CONFIG', 'SET', ...this.setting()];
    return [
      'REPLICAOF',
      ...random.pick([
        ['NO', 'ONE'],
        ['10.9.9.8', '7000'],
      ]),
    ];
  }
}

function logIn(node: ConfiguredNode): void {
  node.world.advance(3000);
  node.ask('AUTH', 'default', node.accepted(...passwords).at(0) ?? '');
}

/** `requirepass` is judged by the logins that work. */
function effectOf(node: ConfiguredNode, mode: Mode): Record<string, unknown> {
  const users = node.ask('ACL', 'LIST');
  assert.ok(Array.isArray(users), String(users));
  const effect: Record<string, unknown> = { users, logins: node.accepted('', ...passwords) };
  if (mode === 'sentinel') {
    const primary = String(node.ask('SENTINEL', 'MASTER', 'm')).match(/,quorum,\d+/)?.[0];
    const names = ['announce-ip', 'sentinel-user'];
    return {
      ...effect,
      primary,
      own: names.map((one) => node.ask('SENTINEL', 'CONFIG', 'GET', one)),
    };
  }
  const found = node.ask('CONFIG', 'GET', 'replicaof', ...rows.map(([name]) => name)) as string[];
  for (let i = 0; i < found.length; i += 2) effect[found[i]] = found[i + 1];
  const save = [...new Set(String(effect.save).match(/\d+ \d+/g))].sort();
  return { ...effect, save, requirepass: undefined };
}

/** Returns true if the case got as far as the comparison. */
function check(mode: Mode, seed: number): boolean {
  const generator = new Generator(new Prng(seed));
  const node = generator.node(mode);
  const isUp = node.start();
  assert.doesNotMatch(node.output, /s3cret/);
  if (!isUp) return false;
  logIn(node);
  for (let i = 0; i < 4; i++) {
    assert.doesNotMatch(String(node.ask(...generator.command(mode))), /s3cret/);
  }
  const before = effectOf(node, mode);
  const reply = node.ask(
    ...(mode === 'sentinel' ? ['SENTINEL', 'FLUSHCONFIG'] : ['CONFIG', 'REWRITE']),
  );
  node.ask('ACL', 'SAVE');
  assert.doesNotMatch(`${reply} ${node.machine.lines.join()}`, /s3cret/);
  if (reply !== 'OK') return false;
  assert.ok(node.start(), node.output);
  logIn(node);
  assert.deepEqual(effectOf(node, mode), before);
  return true;
}

for (const [i, mode] of (Object.keys(modes) as Mode[]).entries()) {
  slowTest(`what a node accepts survives a rewrite and a restart: ${mode}`, () => {
    let compared = 0;
    for (let seed = i * 1_000_000; seed < i * 1_000_000 + seeds; seed++) {
      try {
        if (check(mode, seed)) compared++;
      } catch (cause) {
        throw new Error(`seed ${seed} fails`, { cause });
      }
    }
    assert.ok(compared >= seeds / 4, `only ${compared} cases were accepted`);
  });
}
