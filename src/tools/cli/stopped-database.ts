/** `--dir`: runs the server of an embedded database for as long as no application does. */
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { unicodeText } from '../../common/base/byte-text.ts';
import { privateName, toolOption } from '../../host/local-socket.ts';
import type { Options } from './options.ts';
import { UsageError } from './usage-error.ts';

/** `open` of `starling/embedded`. */
export type OpenDatabase = (path: string, options: object) => Promise<{ close(): Promise<void> }>;

export async function withDatabase(
  { directory, password, socketPath = '' }: Options,
  open: OpenDatabase,
  run: () => Promise<number>,
): Promise<number> {
  const probe = connect(unicodeText(socketPath));
  const isRunning = await once(probe, 'connect').then(Boolean, () => false);
  probe.destroy();
  if (isRunning) return run();
  // The application could not write to the files that root would create.
  const { uid } = statSync(join(unicodeText(directory), privateName));
  if (uid !== (process.geteuid?.() ?? uid)) {
    throw new UsageError(`${directory} is not running. To start it, run this tool as user ${uid}.`);
  }
  const fail = ({ message }: Error): never => {
    throw new UsageError(Buffer.from(message).toString('latin1'));
  };
  // The client logs in if it was given a password, which fails on a server that has none.
  const directives = password ? { requirepass: unicodeText(password) } : {};
  const options = { [toolOption]: true, directives };
  const db = await open(resolve(unicodeText(directory)), options).catch(fail);
  try {
    return await run();
  } finally {
    await db.close().catch(fail);
  }
}
