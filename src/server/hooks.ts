/**
 * CONFIG SET hooks for settings, such as the process title, that must be applied when they change
 * rather than read on demand. Some hooks can reject the new value.
 */
import { busError, busRuleNames } from '../database/engine/config/bus-rules.ts';
import { expandProcTitle } from '../database/engine/config/proc-title.ts';
import { applyTlsConfig, tlsNames } from './clients/tls.ts';
import { warnOfIgnoredSettings } from './idle-settings.ts';
import { clientsMax } from './open-files.ts';
import type { Runtime } from './runtime.ts';
import type { Server } from './server.ts';

export function installHooks(server: Server): void {
  const { config, engine, log, saving, snapshots } = server;
  engine.flushing = {
    begins: () => {
      saving.cancel();
      server.images.cancel();
      // Cancel a running full sync. The replicas reconnect and sync the data that is left.
      if (snapshots.running === 'replicas') snapshots.cancel();
      // Restart a running AOF rewrite. Otherwise its snapshot would copy every memory page that the
      // flush frees, only to save keys that have been deleted.
      server.aof.rewrite.beginAgain();
    },
    ended: () => {
      // A save in the middle of a replay would pass for newer than the AOF.
      if (engine.isLoading || server.raft !== undefined) return;
      if (config.savePoints().length === 0) return;
      const save = (isInOffset: boolean): void => void saving.save(isInOffset ? 'file' : 'flushed');
      const { replication } = server;
      // With an offset from before the command, replicas would take a restart for a rollback.
      if (!replication.isReplica) save(engine.propagation.endUnitEarly());
      else if (!replication.afterStream(save)) save(false);
    },
  };
  warnOfIgnoredSettings(config, log);
  config.onApply(['locale-collate'], () => applyLocale(server));
  config.onApply(['maxclients'], () => tooManyClients(server));
  config.onApply(['appendonly'], () => server.aof.applyConfig());
  config.onApply(['aof-disable-auto-gc'], () => {
    server.aof.log.deleteHistoryNow();
    return undefined;
  });
  config.onApply(busRuleNames, () => busError(config));
  config.onApply(tlsNames, () => applyTlsConfig(server));
  config.onApply(['maxmemory'], () => {
    warnOfMemory(server);
    return undefined;
  });
  config.watch(['huge-pages'], () => {
    const { adviseHugePages } = server.platform.host;
    engine.keyspace.arena.hugePages.advise = config.bool('huge-pages')
      ? adviseHugePages
      : undefined;
  });
  config.watch(['proc-title-template', 'port', 'tls-port', 'bind'], () => setTitle(server));
}

/** Applies `locale-collate`, which SORT uses. Returns an error message if it is invalid. */
export function applyLocale({ config, engine, platform }: Server): string | undefined {
  const collation = platform.host.collation(config.text('locale-collate'));
  if (collation === undefined) return 'Invalid locale name';
  engine.keyspace.settings.collation = collation === 'bytes' ? undefined : collation;
  return undefined;
}

function tooManyClients({ config, platform }: Server): string | undefined {
  const most = clientsMax(config, platform.host);
  if (most === undefined || config.integer('maxclients') <= most) return undefined;
  return (
    'The operating system is not able to handle the specified number of clients, try with ' +
    String(most)
  );
}

function warnOfMemory({ config, engine, log, memory }: Server): void {
  const limit = config.integer('maxmemory');
  const used = memory.usedBytes - engine.account.exemptBytes;
  if (limit === 0 || limit >= used) return;
  log.write(
    'warning',
    `WARNING: the new maxmemory value set via CONFIG SET (${limit}) is smaller than the current ` +
      `memory usage (${used}). This will result in key eviction and/or the inability to accept ` +
      'new write commands depending on the maxmemory-policy.',
  );
}

/** Sets the process title that `ps` shows. */
export function setTitle({ config, configFile, platform }: Runtime): void {
  if (!config.bool('set-proc-title')) return;
  const { host } = platform;
  const words = { title: host.scriptPath, configFile };
  const title = expandProcTitle(config.text('proc-title-template'), words, config);
  if (title !== undefined) host.setTitle(title);
}
