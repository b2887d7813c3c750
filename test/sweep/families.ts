/** All inputs of the sweep, and the commands that have none. */
import { collectionFamilies } from './inputs/collections.ts';
import { keyFamilies } from './inputs/keys.ts';
import { modeFamilies } from './inputs/modes.ts';
import { moduleFamilies } from './inputs/modules.ts';
import { searchFamilies } from './inputs/search.ts';
import { serverFamilies } from './inputs/server.ts';
import type { Family } from './template.ts';

export const families: Readonly<Record<string, Family>> = {
  ...keyFamilies,
  ...collectionFamilies,
  ...moduleFamilies,
  ...searchFamilies,
  ...serverFamilies,
  ...modeFamilies,
};

/** Commands by the reason for which they have no input. HELP subcommands are exempt too. */
export const exemptions: Readonly<Record<string, string>> = {
  'has a fixed number of arguments and reads no data': `acl|getrole acl|load acl|roles acl|save
    acl|users acl|whoami asking client|caching client|getname client|getredir client|id
    client|import-source client|info client|no-evict client|no-touch client|reply client|setinfo
    client|setname client|unpause command|count commandlog|len commandlog|reset config|resetstat
    config|rewrite function|kill function|stats hotkeys|reset lastsave latency|doctor latency|graph
    latency|history latency|latest memory|malloc-stats module|list module|unload pfselftest readonly
    readwrite role script|debug script|kill script|show select slowlog|len slowlog|reset time
    waitaof replication|fence`,
  'ends or takes over the connection, or changes the role':
    'monitor psync quit replicaof shutdown slaveof sync',
  'runs in the background, with the encoder of SAVE': 'bgbackup bgrewriteaof',
  'needs a former primary with lost writes': 'replication|preview replication|replay',
  'is internal to a cluster, or administers its nodes and reads no keys': `ft._sync shardscope
    cluster|bumpepoch cluster|cancelslotmigrations cluster|count-failure-reports cluster|failover
    cluster|flushslots cluster|forget cluster|getslotmigrations cluster|info cluster|journal
    cluster|links cluster|meet cluster|myid cluster|myshardid cluster|nodes cluster|replicas
    cluster|replicate cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|shards
    cluster|slaves cluster|slots raft|add raft|canstop raft|compare raft|elections raft|members
    raft|recover raft|remove raft|status raft|transfer raft|rekey raft|stalereads`,
  'is an internal variant of a search command that has an input': `_ft._aliasaddifnx
    _ft._aliasdelifx _ft._alterifnx _ft._createifnx _ft._dropifx _ft._dropindexifx
    _ft._restoreifnx _ft.aliasupdate _ft.dictadd _ft.dictdel _ft.synupdate ft._aliasaddifnx
    ft._aliasdelifx ft._alterifnx ft._createifnx ft._dropifx ft._restoreifnx`,
};
