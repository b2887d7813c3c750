/**
 * Simulates a full disk. A server without persistence would never notice that its disk is full, so
 * we give the server a save point and start a save. The save fails, and the server then refuses
 * writes. A Raft member needs no help: it notices when it next writes its log.
 */

import type { Server } from '../../../server/server.ts';
import type { Holder } from './change.ts';

/** The values are arbitrary; a save point only has to exist. */
const savePoint = ['3600', '1000000000'] as const;

export async function failToSave({ server, turns }: Holder): Promise<void> {
  const { config, engine, raft, saving } = server;
  if (raft !== undefined) return;
  if (config.savePoints().length === 0) config.decide('save', ...savePoint);
  const isRefused = (): boolean => engine.writeRefusal !== undefined || !saving.isOk;
  while (!isRefused()) {
    if (!saving.isRunning) server.event(() => saving.saveInBackground());
    await turns.next();
  }
}

export function saveAgain(server: Server): void {
  const { config, raft, saving } = server;
  if (raft !== undefined) return;
  server.event(() => {
    const [first] = config.savePoints();
    if (first?.changes === Number(savePoint[1])) config.decide('save', '');
    saving.save();
  });
}
