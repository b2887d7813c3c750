/** SENTINEL CONFIG and SENTINEL DEBUG: the Sentinel's global settings and timing parameters. */
import { asciiLower, asciiUpper } from '../../common/base/ascii.ts';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { globMatch } from '../../common/base/glob.ts';
import type { Context } from '../../database/engine/context.ts';
import { fail } from '../../database/engine/reply-error.ts';
import { isHost } from './address.ts';
import { isYesOf } from './config-lines.ts';
import { type SentinelMachine, saveAndReply } from './machine.ts';
import { closeChannel } from './members.ts';
import type { Periods, State } from './state.ts';

interface Option {
  get(state: State, ctx: Context): string | number;
  /** Returns true if the value is valid. */
  check(value: string): boolean;
  set(state: State, value: string, ctx: Context): void;
}

const levels = ['debug', 'verbose', 'notice', 'warning', 'nothing'];

const options: ReadonlyMap<string, Option> = new Map<string, Option>([
  ['resolve-hostnames', flag('resolvesNames')],
  ['announce-hostnames', flag('announcesNames')],
  [
    'announce-ip',
    {
      get: ({ announceIp }) => announceIp,
      check: (value) => value === '' || isHost(value),
      set(state, value) {
        state.announceIp = value;
      },
    },
  ],
  [
    'announce-port',
    {
      get: ({ announcePort }) => announcePort,
      check: (value) => /^\d{1,5}$/.test(value) && Number(value) <= 65_535,
      set(state, value) {
        state.announcePort = Number(value);
      },
    },
  ],
  ['sentinel-user', credential('authUser')],
  ['sentinel-pass', credential('authPass')],
  [
    'loglevel',
    {
      get: (_state, { engine }) => engine.config.enumeration('loglevel'),
      check: (value) => levels.includes(asciiLower(value)),
      set(_state, value, { engine }) {
        const pairs = [['loglevel', asciiLower(value)]] as const;
        engine.config.set(pairs, { isLocal: true, isLoading: false });
      },
    },
  ],
]);

function flag(field: 'resolvesNames' | 'announcesNames'): Option {
  return {
    get: (state) => (state[field] ? 'yes' : 'no'),
    check: (value) => isYesOf(value) !== undefined,
    set(state, value) {
      state[field] = isYesOf(value) === true;
    },
  };
}

/** Changing a credential closes the connections to other Sentinels, so they reauthenticate. */
function credential(field: 'authUser' | 'authPass'): Option {
  return {
    get: (state) => state[field],
    check: () => true,
    set(state, value) {
      state[field] = value;
      for (const { peers } of state.primaries.values()) {
        for (const { contact } of peers.values()) closeChannel(state, contact, 'commands');
      }
    },
  };
}

/** SENTINEL CONFIG GET name [name …], SENTINEL CONFIG SET name value [name value …] */
export function configCommand(ctx: Context, machine: SentinelMachine): void {
  const { args } = ctx;
  if (args.is(2, 'get')) configGet(ctx, machine);
  else if (args.is(2, 'set') && args.count >= 5) configSet(ctx, machine);
  else {
    fail(
      'ERR Only SENTINEL CONFIG GET <param> [<param> <param> ...]/ SET <param> <value> [<param> ' +
        '<value> ...] are supported.',
    );
  }
}

function configGet(ctx: Context, { sentinel }: SentinelMachine): void {
  const { args, reply } = ctx;
  const found = new Set<string>();
  for (let i = 3; i < args.count; i++) {
    for (const name of options.keys()) {
      const bytes = latin1Bytes(name);
      const { bytes: pattern } = args;
      if (globMatch(pattern, args.start(i), args.end(i), bytes, 0, bytes.length, true)) {
        found.add(name);
      }
    }
  }
  reply.map(found.size);
  for (const name of found) {
    const value = options.get(name)?.get(sentinel.state, ctx) ?? '';
    reply.bulkText(name);
    reply.bulkText(String(value));
  }
}

/** Handles SENTINEL CONFIG SET. All values are validated before any of them is applied. */
function configSet(ctx: Context, machine: SentinelMachine): void {
  const { args } = ctx;
  const changes = new Map<string, string>();
  for (let i = 3; i < args.count; i += 2) {
    const written = args.text(i);
    const name = asciiLower(written);
    const option = options.get(name);
    if (option === undefined) fail(`ERR Invalid argument '${written}' to SENTINEL CONFIG SET`);
    if (changes.has(name)) fail(`ERR Duplicate argument '${written}' to SENTINEL CONFIG SET`);
    if (i + 1 === args.count) fail(`ERR Missing argument '${written}' value`);
    const value = args.text(i + 1);
    if (name === 'sentinel-pass') args.hide(i + 1);
    if (!option.check(value)) {
      fail(`ERR Invalid value '${value}' to SENTINEL CONFIG SET '${written}'`);
    }
    changes.set(name, value);
  }
  const { state } = machine.sentinel;
  for (const [name, value] of changes) options.get(name)?.set(state, value, ctx);
  saveAndReply(ctx, machine);
}

const periodNames: readonly (readonly [name: string, field: keyof Periods])[] = [
  ['info-period', 'infoMs'],
  ['ping-period', 'pingMs'],
  ['ask-period', 'askMs'],
  ['publish-period', 'publishMs'],
  ['default-down-after', 'defaultDownAfterMs'],
  ['default-failover-timeout', 'defaultFailoverTimeoutMs'],
  ['tilt-trigger', 'tiltTriggerMs'],
  ['tilt-period', 'tiltPeriodMs'],
  ['slave-reconf-timeout', 'reconfigurationTimeoutMs'],
  ['min-link-reconnect-period', 'minLinkReconnectMs'],
  ['election-timeout', 'electionTimeoutMs'],
  ['script-max-runtime', 'scriptRuntimeMaxMs'],
  ['script-retry-delay', 'scriptRetryDelayMs'],
];

/** SENTINEL DEBUG [name milliseconds …] */
export function debugCommand({ args, reply }: Context, { sentinel }: SentinelMachine): void {
  const { periods } = sentinel.state;
  if (args.count === 2) {
    reply.map(periodNames.length);
    for (const [name, field] of periodNames) {
      reply.bulkText(asciiUpper(name));
      reply.bulkInteger(periods[field]);
    }
    return;
  }
  const changes: (readonly [field: keyof Periods, ms: number])[] = [];
  for (let i = 2; i < args.count; i += 2) {
    const written = args.text(i);
    const field = periodNames.find(([name]) => name === asciiLower(written))?.[1];
    if (field === undefined || i + 1 === args.count) {
      fail(`ERR Unknown option or number of arguments for SENTINEL DEBUG '${written}'`);
    }
    const ms = args.safeInteger(i + 1);
    if (!(ms > 0))
      fail(`ERR Invalid argument '${args.text(i + 1)}' for SENTINEL DEBUG '${written}'`);
    changes.push([field, ms]);
  }
  for (const [field, ms] of changes) periods[field] = ms;
  reply.ok();
}
