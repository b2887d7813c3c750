/** Opens the destination that a server's directives describe. */
import { splitOnWhitespace } from '../../../common/base/ascii.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { BackupHost } from './host.ts';
import { accessOf, isDirectory, openStore, privateMode } from './stores.ts';
import { Target } from './target.ts';
import type { Uploader } from './writer/lease.ts';

/** If any of these directives changes, the destination is opened and listed again. */
export const destinationDirectives = [
  'backup-to',
  'backup-name',
  'backup-s3-endpoint',
  'backup-s3-region',
  'backup-s3-path-style',
  'backup-s3-addressing-style',
  'backup-s3-storage-class',
  'backup-s3-encryption',
  'backup-s3-role-from',
] as const;

/** Returns undefined if backups are off. */
export function openTarget(server: BackupHost, uploader: Uploader): Target | undefined {
  const { config, platform } = server;
  const to = config.text('backup-to');
  platform.mount?.keep?.(isDirectory(to));
  if (to === '') return undefined;
  const store = openStore(platform, to, { ...accessOf(config), dataMode: () => dataMode(server) });
  return new Target(server, store, uploader);
}

export function recipientError({ config, platform }: BackupHost): string | undefined {
  const recipients = splitOnWhitespace(config.text('backup-recipients'));
  const encryptor = platform.encryption?.encrypt(recipients);
  return encryptor instanceof Failure ? encryptor.message : undefined;
}

/** Backup files are no more readable than the data. */
function dataMode({ platform, raft }: BackupHost): number {
  const path = raft?.settings.backup.directory ?? platform.host.currentDirectory();
  const stat = platform.disk.statNow(path);
  return stat instanceof Failure ? privateMode : stat.mode;
}
