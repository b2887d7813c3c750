/**
 * Per-primary settings, under their names in sentinel.conf and SENTINEL SET. Each entry of
 * `primarySettings` defines how a value is parsed and written back to the file.
 *
 * (1) An invalid value changes nothing. It is refused with the same message as in Redis. The
 *     message depends on whether the value came from the file or from SENTINEL SET.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { disconnect } from './members.ts';
import type { State } from './state.ts';
import type { Primary } from './watched.ts';

export interface Refusal {
  readonly file: string;
  /** The error for SENTINEL SET. If it is absent, the generic "Invalid argument" error is used. */
  readonly command?: string;
}

export interface PrimarySetting {
  readonly name: string;
  /** Number of words in the value. */
  readonly words: 1 | 2;
  /** Returns the words of each line to write. A default value needs no line. */
  lines(primary: Primary): readonly (readonly (string | number)[])[];
  set(state: State, primary: Primary, words: readonly string[]): Refusal | undefined;
  /** The value is masked in events. */
  readonly isSecret?: true;
  /** The minimum value that SENTINEL SET accepts, if sentinel.conf allows lower values. */
  readonly commandMin?: number;
}

/** Maximum of a numeric setting: about 24 days in milliseconds. */
const countMax = 2 ** 31 - 1;
const notPositive = 'negative or zero time parameter.';

type CountField =
  'downAfterMs' | 'failoverTimeoutMs' | 'parallelSyncs' | 'quorum' | 'rebootDownAfterMs';

/** Defines a numeric setting. `usual` is the default, which is not written to the file. */
function count(
  name: string,
  field: CountField,
  { complaint = notPositive, least = 1, usual }: CountOptions,
): PrimarySetting {
  return {
    name,
    words: 1,
    lines: (primary) => (usual === primary[field] || usual === 'none' ? [] : [[primary[field]]]),
    set(_state, primary, [text]) {
      const value = /^-?\d{1,19}$/.test(text) ? Number(text) : Number.NaN;
      if (!(value >= least && value <= countMax)) return { file: complaint };
      primary[field] = value;
      if (field === 'downAfterMs') shareDownAfter(primary);
      return undefined;
    },
  };
}

interface CountOptions {
  readonly usual: number | 'none';
  readonly least?: number;
  readonly complaint?: string;
}

function shareDownAfter({ downAfterMs, peers, replicas }: Primary): void {
  for (const each of [...replicas.values(), ...peers.values()]) each.downAfterMs = downAfterMs;
}

function script(
  name: string,
  field: 'notificationScript' | 'reconfigScript',
  kind: string,
): PrimarySetting {
  const complaint = `${kind} script seems non existing or non executable`;
  return {
    name,
    words: 1,
    lines: (primary) => (primary[field] === '' ? [] : [[primary[field]]]),
    set({ environment }, primary, [path]) {
      if (path !== '' && !environment.isExecutable(path)) {
        return { file: `${complaint}.`, command: `ERR ${complaint}` };
      }
      primary[field] = path;
      return undefined;
    },
  };
}

function credential(name: string, field: 'authUser' | 'authPass'): PrimarySetting {
  return {
    name,
    words: 1,
    lines: (primary) => (primary[field] === '' ? [] : [[primary[field]]]),
    set(state, primary, [text]) {
      primary[field] = text;
      for (const { contact } of [primary, ...primary.replicas.values()]) disconnect(state, contact);
      return undefined;
    },
    ...(field === 'authPass' ? { isSecret: true } : {}),
  };
}

const renameCommand: PrimarySetting = {
  name: 'rename-command',
  words: 2,
  lines: ({ renames }) => [...renames.values()],
  set(_state, { renames }, [from, to]) {
    if (from === '' || to === '') return { file: 'A command needs a name.' };
    const key = asciiLower(from);
    renames.delete(key);
    if (key !== asciiLower(to)) renames.set(key, [from, to]);
    return undefined;
  },
};

/** All settings, in the order in which they are written to the file. */
export const primarySettings: readonly PrimarySetting[] = [
  count('down-after-milliseconds', 'downAfterMs', { usual: 30_000 }),
  count('failover-timeout', 'failoverTimeoutMs', { usual: 180_000 }),
  // The value 0 is allowed only in the file. With 0, the replicas are not reconfigured until the
  // failover times out.
  { ...count('parallel-syncs', 'parallelSyncs', { usual: 1, least: 0 }), commandMin: 1 },
  script('notification-script', 'notificationScript', 'Notification'),
  script('client-reconfig-script', 'reconfigScript', 'Client reconfiguration'),
  credential('auth-pass', 'authPass'),
  credential('auth-user', 'authUser'),
  count('master-reboot-down-after-period', 'rebootDownAfterMs', {
    usual: 0,
    least: 0,
    complaint: 'negative time parameter.',
  }),
  // In the file, the quorum is part of the `monitor` line and has no line of its own.
  count('quorum', 'quorum', { usual: 'none' }),
  renameCommand,
];

/** Valkey's aliases. They are accepted in files and commands, and written back as Redis's names. */
const otherNames: Readonly<Record<string, string>> = {
  'primary-reboot-down-after-period': 'master-reboot-down-after-period',
};

export const otherSettingNames: readonly string[] = Object.keys(otherNames);

export function settingOf(name: string): PrimarySetting | undefined {
  const given = asciiLower(name);
  const lower = Object.hasOwn(otherNames, given) ? otherNames[given] : given;
  return primarySettings.find((setting) => setting.name === lower);
}
