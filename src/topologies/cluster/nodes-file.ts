/**
 * Reads and writes nodes.conf, the state that must survive a restart. The file has one line per
 * node, as in CLUSTER NODES but with extra fields after the address, and a final line with the
 * epochs. The format is the same as in Redis, so Starling and Redis can read each other's files.
 *
 *   id host:port@bus,hostname,key=value… flags primary ping-sent pong-received epoch link slot…
 *   vars currentEpoch 6 lastVoteEpoch 0
 */
import { asciiLower, splitOnWhitespace } from '../../common/base/ascii.ts';
import { slotCount } from '../../common/base/crc16.ts';
import { isNodeId, nameText } from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import type { ClusterView } from './cluster-view.ts';
import { ClusterNode, flagsOf, flagText, type NodeAddress, nodeFlags } from './node.ts';
import { openSlotWords, readOpenSlot } from './open-slots.ts';

const busPortDistance = 10_000;
const fieldsMin = 8;

// Writing.

export function writeNodes(cluster: Cluster): string {
  const { currentEpoch, lastVoteEpoch, members } = cluster;
  const lines = members.all
    .filter((node) => !node.isInHandshake)
    .map((node) => nodeLine(cluster, node, endpointOf(cluster, node), extraFields(cluster, node)));
  lines.push(`vars currentEpoch ${currentEpoch} lastVoteEpoch ${lastVoteEpoch}`);
  return `${lines.join('\n')}\n`;
}

export interface ClientEndpoint {
  readonly host: string;
  readonly port: number;
  /**
   * True if this is the address that the node announces specifically for the client's network
   * (`cluster-announce-views`).
   */
  readonly isView?: boolean;
}

function endpointOf({ settings }: Cluster, { address }: ClusterNode): ClientEndpoint {
  return { host: address.host, port: settings.hasTls ? address.tlsPort : address.port };
}

/** Formats a node as in CLUSTER NODES. `extra` is appended to the address. */
export function nodeLine(
  cluster: ClusterView,
  node: ClusterNode,
  { host, port }: ClientEndpoint,
  extra = '',
): string {
  const { myself, wallShiftMs } = cluster;
  const { address, hostname, link, pingSentMs, pongReceivedMs, primary } = node;
  const shown = (ms: number): number => (ms === 0 ? 0 : ms + wallShiftMs);
  const name = hostname === '' && extra === '' ? '' : `,${hostname}`;
  const words = [
    node.id,
    `${host}:${port}@${address.busPort}${name}${extra}`,
    flagText(node.flags),
    primary?.id ?? '-',
    shown(pingSentMs),
    shown(pongReceivedMs),
    node.head.configEpoch,
    link?.isOpen === true || node === myself ? 'connected' : 'disconnected',
  ];
  if (node.slots.size > 0) words.push(node.slots.text());
  if (node === myself) words.push(...openSlotWords(cluster.slots));
  return words.join(' ');
}

function extraFields({ settings }: Cluster, node: ClusterNode): string {
  const { address, humanName, shardId } = node;
  const other = settings.hasTls ? `tcp-port=${address.port}` : `tls-port=${address.tlsPort}`;
  const name = humanName === '' ? '' : `,nodename=${humanName}`;
  return `,${other}${name},shard-id=${shardId}`;
}

// Reading.

/**
 * Matches a node name by reading up to the `shard-id` field that follows it, because Redis does not
 * escape spaces, commas or newlines in names.
 */
const namesOfNodes = /(?<=,nodename=).*?(?=,shard-id=[0-9a-f]{40} )/gs;

/** Loads the file into a new state machine. Returns false if the file is corrupt. */
export function readNodes(cluster: Cluster, text: string): boolean {
  const reader = new Reader(cluster);
  const lines = text.replace(namesOfNodes, nameText).split('\n').map(splitOnWhitespace);
  return lines.every((words) => words.length === 0 || reader.read(words)) && reader.end();
}

class Reader {
  readonly #cluster: Cluster;
  readonly #unnamed: ClusterNode;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#unnamed = cluster.myself;
  }

  read(words: readonly string[]): boolean {
    if (asciiLower(words[0]) === 'vars') return this.#readEpochs(words);
    if (words.length < fieldsMin || !isNodeId(words[0])) return false;
    const node = this.#nodeOf(words[0]);
    const flags = flagsOf(words[2]);
    if (flags === undefined || !this.#readAddress(node, words[1])) return false;
    node.flags = flags;
    const { nowMs } = this.#cluster;
    if (node.hasFailed) node.failedMs = nowMs;
    if ((flags & nodeFlags.myself) !== 0) this.#cluster.myself = node;
    if (words[3] !== '-' && !this.#readPrimary(node, words[3])) return false;
    if (Number(words[4]) > 0) node.pingSentMs = nowMs;
    if (Number(words[5]) > 0) node.pongReceivedMs = nowMs;
    node.configEpoch = node.primary === undefined ? numberOf(words[6]) : 0;
    return words.slice(fieldsMin).every((word) => this.#readSlots(node, word));
  }

  /** Finishes loading. Returns false if no line had the `myself` flag. */
  end(): boolean {
    const cluster = this.#cluster;
    if (cluster.myself === this.#unnamed) return false;
    cluster.members.delete(this.#unnamed);
    cluster.currentEpoch = cluster.latestEpoch;
    // A replica is in the shard of its primary, whatever its own line says.
    for (const node of cluster.members.all)
      if (node.primary === undefined) node.joinShard(node.shardId);
    cluster.slots.takeReleased();
    return true;
  }

  #readEpochs(words: readonly string[]): boolean {
    if (words.length % 2 === 0) return false;
    for (let i = 1; i < words.length; i += 2) {
      const name = asciiLower(words[i]);
      if (name === 'currentepoch') this.#cluster.currentEpoch = numberOf(words[i + 1]);
      if (name === 'lastvoteepoch') this.#cluster.lastVoteEpoch = numberOf(words[i + 1]);
    }
    return true;
  }

  #nodeOf(id: string): ClusterNode {
    const { members, nowMs } = this.#cluster;
    const known = members.get(id);
    if (known !== undefined) return known;
    const node = new ClusterNode(id, this.#cluster.randomId(), 0, nowMs);
    members.add(node);
    return node;
  }

  #readAddress(node: ClusterNode, text: string): boolean {
    const [place, hostname = '', ...extras] = text.split(',');
    const match = /^(.*):(\d+)(?:@(\d+))?$/.exec(place);
    if (match === null) return false;
    const [, host, portText, busText] = match;
    const port = Number(portText);
    const busPort = busText === undefined ? port + busPortDistance : Number(busText);
    const { hasTls } = this.#cluster.settings;
    const address = { host, port: hasTls ? 0 : port, tlsPort: hasTls ? port : 0, busPort };
    node.hostname = hostname;
    for (const extra of extras) if (!this.#readExtra(node, address, extra)) return false;
    node.address = address;
    return true;
  }

  #readExtra(
    node: ClusterNode,
    address: { -readonly [Name in keyof NodeAddress]: NodeAddress[Name] },
    extra: string,
  ): boolean {
    const [name, value, ...rest] = extra.split('=');
    if (value === undefined || rest.length > 0) return false;
    switch (name) {
      case 'shard-id':
        node.shardId = value;
        return isNodeId(value);
      case 'nodename':
        node.humanName = value;
        return true;
      case 'tcp-port':
        address.port = Number(value);
        return Number.isInteger(address.port);
      case 'tls-port':
        address.tlsPort = Number(value);
        return Number.isInteger(address.tlsPort);
      default:
        return false;
    }
  }

  #readPrimary(node: ClusterNode, id: string): boolean {
    if (!isNodeId(id) || id === node.id) return false;
    node.setPrimary(this.#nodeOf(id));
    return true;
  }

  #readSlots(node: ClusterNode, word: string): boolean {
    const { slots } = this.#cluster;
    const open = readOpenSlot(word);
    if (open !== undefined) {
      const moves = open.isMigrating ? slots.migratingTo : slots.importingFrom;
      moves.set(open.slot, this.#nodeOf(open.id));
      return open.slot < slotCount;
    }
    const range = /^(\d+)(?:-(\d+))?$/.exec(word);
    if (range === null) return false;
    const last = Number(range[2] ?? range[1]);
    if (last >= slotCount) return false;
    for (let slot = Number(range[1]); slot <= last; slot++) slots.assign(slot, node);
    return true;
  }
}

function numberOf(text: string): number {
  const value = Number(text);
  return Number.isSafeInteger(value) && value >= 0 ? value : 0;
}
