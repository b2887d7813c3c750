/** Directives for backups and for restoring them. Redis has none of these directives. */
import { parseSchedule } from '../../../../common/base/cron.ts';
import type { Check, DirectiveTable } from '../directive.ts';

const checkSchedule: Check<string> = (text) =>
  parseSchedule(text) === undefined
    ? 'backup-schedule must be an interval such as 30m, 6h or 1d, one of @hourly, @daily, ' +
      '@midnight, @weekly, @monthly and @yearly, or the five fields of a crontab'
    : undefined;

const checkName: Check<string> = (name) =>
  /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/.test(name) || name === ''
    ? undefined
    : 'backup-name may have up to 100 letters, digits, dots, hyphens and underscores';

const checkRoleFrom: Check<string> = (text) =>
  /^(?:ec2|container|https?:\/\/[^/ ][^ ]*)?$/.test(text)
    ? undefined
    : 'backup-s3-role-from must be ec2, container, or an http:// or https:// URL';

const unset = { kind: 'text', default: '', emptyIsUnset: true } as const;
const secret = { ...unset, flags: ['sensitive'] } as const;

export const backupDirectives = {
  /** Protected like `dir`, because it can make the server write files anywhere. */
  'backup-to': { kind: 'text', default: '', emptyIsUnset: true, flags: ['protected'] },
  'backup-name': {
    kind: 'text',
    default: '',
    emptyIsUnset: true,
    check: checkName,
    flags: ['protected'],
  },
  'backup-schedule': { kind: 'text', default: '1h', check: checkSchedule },
  /** With `replica`, a primary takes no backups while one of its replicas takes them. */
  'backup-by': { kind: 'enum', default: 'replica', choices: ['any', 'replica'] },
  'backup-verify-every': { kind: 'integer', default: 1 },
  'backup-keep-hourly': { kind: 'integer', default: 24 },
  'backup-keep-daily': { kind: 'integer', default: 30 },
  'backup-keep-weekly': { kind: 'integer', default: 0 },
  'backup-keep-monthly': { kind: 'integer', default: 12 },
  'backup-changes-every': { kind: 'integer', default: 5, max: 3600 },
  'backup-changes-keep-days': { kind: 'integer', default: 7, max: 36_500 },
  'backup-take-over': { kind: 'bool', default: false },
  /** Space-separated public keys in the format of the `age` encryption tool. */
  'backup-recipients': unset,
  /** If unset, the S3 client uses the environment and then the standard credentials file. */
  'backup-s3-access-key': secret,
  'backup-s3-secret-key': secret,
  'backup-s3-session-token': secret,
  /**
   * The metadata service from which to get the credentials of an IAM role. By default, no such
   * service is contacted.
   */
  'backup-s3-role-from': { ...unset, check: checkRoleFrom, flags: ['protected'] },
  'backup-s3-endpoint': { ...unset, flags: ['protected'] },
  'backup-s3-region': unset,
  'backup-s3-path-style': { kind: 'bool', default: false },
  'backup-s3-addressing-style': {
    kind: 'enum',
    default: 'auto',
    choices: ['auto', 'path', 'virtual'],
  },
  'backup-s3-storage-class': unset,
  'backup-s3-encryption': unset,
  /**
   * Without `restore-if-empty`, the `restore-*` directives apply to a single start-up, and CONFIG
   * REWRITE omits them.
   */
  'restore-from': {
    kind: 'text',
    default: '',
    emptyIsUnset: true,
    flags: ['hidden', 'immutable'],
  },
  /** A file that contains secret keys in the format of the `age` encryption tool. */
  'restore-identity': {
    kind: 'text',
    default: '',
    emptyIsUnset: true,
    flags: ['hidden', 'immutable'],
  },
  'restore-if-empty': { kind: 'bool', default: false, flags: ['hidden', 'immutable'] },
  'restore-to': { kind: 'text', default: '', emptyIsUnset: true, flags: ['hidden', 'immutable'] },
} as const satisfies DirectiveTable;
