/**
 * Cluster bus packets: a common header and a body that depends on the type. The layout is that of
 * Redis 7 (docs/formats/cluster-bus.md); codec.ts reads and writes it.
 */
import { type RecordOf, slots, text, u8, u16, u32, u64 } from './fields.ts';

/** Indexed by type number. CLUSTER INFO uses these names for its packet counters. */
export const packetTypes = [
  'ping',
  'pong',
  'meet',
  'fail',
  'publish',
  'auth-req',
  'auth-ack',
  'update',
  'mfstart',
  'module',
  'publishshard',
] as const;

export type PacketType = (typeof packetTypes)[number];

/** The header value that identifies a sender as supporting Starling's protocol extensions. */
export const dialect = 'starling';
export const idLength = 40;
export const hostBytes = 46;

export const headerBytes = 2256;
/** Valkey's light header for Pub/Sub messages ends after the packet type and two unused bytes. */
export const lightHeaderBytes = 16;

/** Fields that the codec fills in itself. */
export const frameFields = {
  length: u32(4),
  version: u16(8),
  type: u16(12),
  /** Number of gossip entries. */
  count: u16(14),
  extensions: u16(2214),
} as const;

export const headerFields = {
  port: u16(10),
  currentEpoch: u64(16),
  configEpoch: u64(24),
  /** Replication offset. */
  offset: u64(32),
  sender: text(40, idLength),
  /** The sender's slots. A replica sends the slots and the `configEpoch` of its primary. */
  slots: slots(80),
  /** The ID of the sender's primary, or empty if the sender is a primary. */
  primary: text(2128, idLength),
  /** If empty, the receiver uses the packet's source address. */
  host: text(2168, hostBytes),
  /** `starling` for Starling nodes. Redis writes zeros here and ignores the field. */
  dialect: text(2216, 8),
  /** One of `candidacies`. Redis writes zero here too. */
  candidacy: u8(2224),
  /** The sender's TLS port. If the bus uses TLS, this is the non-TLS port instead. */
  otherPort: u16(2246),
  busPort: u16(2248),
  flags: u16(2250),
  /** 0 if the sender considers the cluster state ok. */
  state: u8(2252),
  marks: u8(2253),
} as const;

/** In MEET, the sender's proof of a password; see ../admission.ts. Redis writes zeros here. */
export const proofField = text(2225, 20);
/**
 * Says that the sender can prove a password, but does not: in a MEET without one, and in a
 * replica's PING to its primary.
 */
export const noProof = '-'.repeat(proofField.bytes);

export const gossipBytes = 104;

export const gossipFields = {
  id: text(0, idLength),
  pingSentSeconds: u32(40),
  pongReceivedSeconds: u32(44),
  host: text(48, hostBytes),
  port: u16(94),
  busPort: u16(96),
  flags: u16(98),
  otherPort: u16(100),
} as const;

export const updateFields = {
  configEpoch: u64(0),
  id: text(8, idLength),
  slots: slots(48),
} as const;
export const updateBytes = 2096;

export type Header = RecordOf<typeof headerFields>;
export type Gossip = RecordOf<typeof gossipFields>;
export type Update = RecordOf<typeof updateFields>;

/** Message flags: the bits of the header field `marks`. */
export const marks = {
  /** The sender is in a manual failover. A primary has paused writes, so its offset is final. */
  paused: 1,
  /** Requests a vote even though the primary has not failed. */
  forced: 2,
  extended: 4,
} as const;

/** The sender's part in elections: the values of the header field `candidacy`. */
export const candidacies = {
  /** Sent by Redis, Valkey and Starling 0.7 or earlier. */
  unknown: 0,
  /** The sender will not use any vote that it has requested. */
  idle: 1,
  /** The sender has requested votes, and may still win with them. */
  standing: 2,
  /** As `idle`. In addition, the sender's primary has failed, and the sender may not replace it. */
  ineligible: 3,
} as const;

export interface ForgottenNode {
  readonly id: string;
  readonly ttlSeconds: number;
}

/** Protocol extensions. Absent values are empty. */
export interface Extensions {
  readonly hostname: string;
  readonly humanName: string;
  readonly shardId: string;
  /**
   * The addresses that the sender announces to clients in specific networks (../views.ts). Sent
   * only between Starling nodes.
   */
  readonly views: string;
  /**
   * The slots that a primary is migrating or importing, sent to its replicas (../open-slots.ts).
   * Sent only between Starling nodes.
   */
  readonly openSlots: string;
  readonly forgotten: readonly ForgottenNode[];
}

export type HeartbeatType = 'ping' | 'pong' | 'meet';
export type PublishType = 'publish' | 'publishshard';

export interface Heartbeat {
  readonly is: HeartbeatType;
  readonly gossip: readonly Gossip[];
  /** Undefined if the packet has no extension data. The receiver then keeps the values it has. */
  readonly extensions: Extensions | undefined;
  /** See `proofField`. */
  readonly proof?: string;
}

export interface Publication {
  readonly is: PublishType;
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

export type Body =
  | Heartbeat
  | { readonly is: 'fail'; readonly id: string }
  | Publication
  | { readonly is: 'auth-req' | 'auth-ack' | 'mfstart' | 'module' }
  | { readonly is: 'update'; readonly update: Update };

export interface Packet {
  readonly header: Header;
  readonly body: Body;
}

/** A packet with the light header. Its sender is the node that opened the link. */
export interface LightPacket {
  readonly header: undefined;
  readonly body: Publication;
}

export function isHeartbeat(body: Body): body is Heartbeat {
  return isHeartbeatType(body.is);
}

export function isHeartbeatType(type: PacketType): type is HeartbeatType {
  return type === 'ping' || type === 'pong' || type === 'meet';
}

/** Returns true if `id` consists of 40 lowercase hexadecimal digits. */
export function isNodeId(id: string): boolean {
  return /^[0-9a-f]{40}$/.test(id);
}

/**
 * Returns true if the address or host name is free of characters that are special in nodes.conf.
 */
export function isHostText(text: string): boolean {
  return /^[0-9A-Za-z.:%_\x80-\xff-]*$/.test(text);
}

/**
 * Sanitizes a human-readable node name: characters that could end a field or line of nodes.conf
 * become dashes. Redis allows spaces and commas in these names, but then cannot read its own file.
 */
export function nameText(text: string): string {
  return text.replace(/[\0- \x7f"',=!#$%&()*+:;<>?@[\]^{|}~]/g, '-');
}
