/**
 * Encodes and decodes cluster bus packets.
 *
 *   packet:                      header (2256 bytes) | body
 *   light packet:                header (16 bytes) | body of PUBLISH or PUBLISHSHARD
 *   body of PING, PONG or MEET:  gossip entries | extensions
 *   each extension:              length | type | data | padding
 *
 * (1) Input is untrusted. Every length is checked against the available bytes, and an inconsistent
 *     packet is rejected as `broken`.
 * (2) Byte ranges in a decoded packet are views of the input buffer.
 */
import { latin1, writeLatin1 } from '../../../common/base/bytes.ts';
import { type Field, isSafe, readFields, readNumber, writeFields, writeNumber } from './fields.ts';
import {
  type Body,
  type Extensions,
  type ForgottenNode,
  frameFields,
  type Gossip,
  gossipBytes,
  gossipFields,
  type Header,
  type Heartbeat,
  type HeartbeatType,
  headerBytes,
  headerFields,
  hostBytes,
  idLength,
  isHeartbeatType,
  isHostText,
  isNodeId,
  type LightPacket,
  lightHeaderBytes,
  marks,
  nameText,
  type Packet,
  type Publication,
  type PublishType,
  packetTypes,
  proofField,
  updateBytes,
  updateFields,
} from './packet.ts';
import { TextCache } from './text-cache.ts';

const signature = 'RCmb';
const version = 1;
/** Added to the type of a packet that has the light header. */
const lightType = 0x8000;
/** Size of the prefix that holds the signature and the packet length. */
export const prefixBytes = 8;

const extensionHeadBytes = 8;
const extensionTypes = {
  hostname: 0,
  humanName: 1,
  forgotten: 2,
  shardId: 3,
  views: 0x5354,
  openSlots: 0x5355,
} as const;

const slabBytes = 65_536;
let slab = new Uint8Array(0);
let slabEnd = slabBytes;

const nodeIds = new TextCache(idLength, isNodeId);
const hosts = new TextCache(hostBytes, isHostText);
const dialects = new TextCache(headerFields.dialect.bytes, () => true);

/** Why decoding failed. `foreign` means another protocol version or an unknown packet type. */
export type Unread = 'broken' | 'foreign';

/** Returns the length of the packet that starts at `at`, or 0 if the prefix is invalid. */
export function packetLength(bytes: Uint8Array, at: number): number {
  for (let i = 0; i < signature.length; i++) {
    if (bytes[at + i] !== signature.charCodeAt(i)) return 0;
  }
  const length = readNumber(bytes, at + frameFields.length.at, 4);
  return length < lightHeaderBytes ? 0 : length;
}

/** `bytes` must hold exactly one packet. */
export function decodePacket(bytes: Uint8Array): Packet | LightPacket | Unread {
  if (numberIn(bytes, frameFields.version) !== version) return 'foreign';
  const typeNumber = numberIn(bytes, frameFields.type);
  const type = packetTypes[typeNumber & ~lightType];
  if (type === undefined) return 'foreign';
  if (typeNumber >= lightType) {
    if (type !== 'publish' && type !== 'publishshard') return 'foreign';
    const body = readPublication(type, bytes, lightHeaderBytes);
    return body === undefined ? 'broken' : { header: undefined, body };
  }
  const header = readHeader(bytes);
  if (header === undefined) return 'broken';
  // A sender may support extensions but include none in this packet. Such a packet must not clear
  // the extension values that we already know.
  const isExtended = (header.marks & marks.extended) !== 0;
  const announced = numberIn(bytes, frameFields.extensions);
  const extensions = isExtended && announced === 0 ? -1 : announced;
  const body = isHeartbeatType(type)
    ? decodeHeartbeat(type, bytes, numberIn(bytes, frameFields.count), isExtended ? extensions : 0)
    : bodyOf(type, bytes);
  if (body === undefined) return 'broken';
  return { header, body: body.is === 'meet' || body.is === 'ping' ? withProof(body, bytes) : body };
}

function withProof(body: Heartbeat, bytes: Uint8Array): Heartbeat {
  const proof = textOf(bytes, proofField.at, proofField.at + proofField.bytes);
  return proof === '' ? body : { ...body, proof };
}

/**
 * Reads the header field by field, which is faster than the generic loop of `readFields`. A node in
 * a large cluster reads a thousand headers per second.
 */
export function readHeader(bytes: Uint8Array): Header | undefined {
  if (bytes.length < headerBytes) return undefined;
  const fields = headerFields;
  const sender = nodeIds.read(bytes, fields.sender.at);
  const primary = bytes[fields.primary.at] === 0 ? '' : nodeIds.read(bytes, fields.primary.at);
  const host = bytes[fields.host.at] === 0 ? '' : hosts.read(bytes, fields.host.at);
  if (sender === undefined || primary === undefined || host === undefined) return undefined;
  const currentEpoch = numberIn(bytes, fields.currentEpoch);
  const configEpoch = numberIn(bytes, fields.configEpoch);
  const offset = numberIn(bytes, fields.offset);
  if (!Number.isSafeInteger(Math.max(currentEpoch, configEpoch, offset))) return undefined;
  return {
    port: numberIn(bytes, fields.port),
    currentEpoch,
    configEpoch,
    offset,
    sender,
    slots: bytes.subarray(fields.slots.at, fields.slots.at + fields.slots.bytes),
    primary,
    host,
    dialect: dialects.read(bytes, fields.dialect.at) ?? '',
    candidacy: numberIn(bytes, fields.candidacy),
    otherPort: numberIn(bytes, fields.otherPort),
    busPort: numberIn(bytes, fields.busPort),
    flags: numberIn(bytes, fields.flags),
    state: numberIn(bytes, fields.state),
    marks: numberIn(bytes, fields.marks),
  };
}

function numberIn(packet: Uint8Array, { at, bytes }: Field): number {
  return readNumber(packet, at, bytes);
}

function bodyOf(type: Exclude<Body['is'], HeartbeatType>, bytes: Uint8Array): Body | undefined {
  const length = bytes.length - headerBytes;
  switch (type) {
    case 'fail': {
      const id = latin1(bytes, headerBytes, bytes.length);
      return isNodeId(id) ? { is: type, id } : undefined;
    }
    case 'publish':
    case 'publishshard':
      return readPublication(type, bytes, headerBytes);
    case 'update': {
      if (length !== updateBytes) return undefined;
      const update = readFields(updateFields, bytes, headerBytes);
      return isSafe(update) && isNodeId(update.id) ? { is: type, update } : undefined;
    }
    case 'module':
      return { is: type };
    default:
      return length === 0 ? { is: type } : undefined;
  }
}

function readPublication(is: PublishType, bytes: Uint8Array, at: number): Publication | undefined {
  const channelAt = at + 8;
  if (bytes.length < channelAt) return undefined;
  const messageAt = channelAt + readNumber(bytes, at, 4);
  if (messageAt + readNumber(bytes, at + 4, 4) !== bytes.length) return undefined;
  return { is, channel: bytes.subarray(channelAt, messageAt), message: bytes.subarray(messageAt) };
}

/** Decodes PING, PONG or MEET. One invalid node ID invalidates the whole packet. */
function decodeHeartbeat(
  is: HeartbeatType,
  bytes: Uint8Array,
  count: number,
  extensionCount: number,
): Body | undefined {
  const gossipEnd = headerBytes + count * gossipBytes;
  if (gossipEnd > bytes.length) return undefined;
  const gossip: Gossip[] = [];
  for (let at = headerBytes; at < gossipEnd; at += gossipBytes) {
    const entry = readGossip(bytes, at);
    if (entry === undefined) return undefined;
    gossip.push(entry);
  }
  if (extensionCount < 0) {
    return gossipEnd === bytes.length ? { is, gossip, extensions: undefined } : undefined;
  }
  const extensions = extensionsOf(bytes, gossipEnd, extensionCount);
  return extensions === undefined ? undefined : { is, gossip, extensions };
}

/**
 * Reads one gossip entry. This unrolled code takes a third of the time of `readFields`, which
 * matters because a packet in a large cluster has a hundred gossip entries.
 */
function readGossip(bytes: Uint8Array, at: number): Gossip | undefined {
  const id = nodeIds.read(bytes, at + gossipFields.id.at);
  const host = hosts.read(bytes, at + gossipFields.host.at);
  if (id === undefined || host === undefined) return undefined;
  return {
    id,
    pingSentSeconds: readNumber(bytes, at + gossipFields.pingSentSeconds.at, 4),
    pongReceivedSeconds: readNumber(bytes, at + gossipFields.pongReceivedSeconds.at, 4),
    host,
    port: readNumber(bytes, at + gossipFields.port.at, 2),
    busPort: readNumber(bytes, at + gossipFields.busPort.at, 2),
    flags: readNumber(bytes, at + gossipFields.flags.at, 2),
    otherPort: readNumber(bytes, at + gossipFields.otherPort.at, 2),
  };
}

/** Decodes the extensions, skipping unknown types. */
function extensionsOf(bytes: Uint8Array, from: number, count: number): Extensions | undefined {
  const forgotten: ForgottenNode[] = [];
  const found = { hostname: '', humanName: '', shardId: '', views: '', openSlots: '', forgotten };
  let at = from;
  for (let i = 0; i < count; i++) {
    if (at + extensionHeadBytes > bytes.length) return undefined;
    const length = readNumber(bytes, at, 4);
    const isSound = length > extensionHeadBytes && length % 8 === 0 && at + length <= bytes.length;
    if (!isSound) return undefined;
    const type = readNumber(bytes, at + 4, 2);
    const start = at + extensionHeadBytes;
    at += length;
    if (type === extensionTypes.hostname) found.hostname = textOf(bytes, start, at);
    else if (type === extensionTypes.humanName)
      found.humanName = nameText(textOf(bytes, start, at));
    else if (type === extensionTypes.shardId) found.shardId = textOf(bytes, start, at);
    else if (type === extensionTypes.views) found.views = textOf(bytes, start, at);
    else if (type === extensionTypes.openSlots) found.openSlots = textOf(bytes, start, at);
    else if (type === extensionTypes.forgotten) {
      const node = forgottenOf(bytes, start, at);
      if (node === undefined) return undefined;
      forgotten.push(node);
    }
  }
  if (at !== bytes.length) return undefined;
  const isSound = (found.shardId === '' || isNodeId(found.shardId)) && isHostText(found.hostname);
  if (!isSound) return undefined;
  return found;
}

function forgottenOf(bytes: Uint8Array, start: number, end: number): ForgottenNode | undefined {
  if (end - start < idLength + 8) return undefined;
  const id = latin1(bytes, start, start + idLength);
  const ttlSeconds = readNumber(bytes, start + idLength, 8);
  return isNodeId(id) ? { id, ttlSeconds } : undefined;
}

function textOf(bytes: Uint8Array, start: number, end: number): string {
  let at = start;
  while (at < end && bytes[at] !== 0) at++;
  return latin1(bytes, start, at);
}

/** Allocates `length` zeroed bytes. */
export type PacketAllocator = (length: number) => Uint8Array;

export function encodePacket(
  { header, body }: Packet,
  room: PacketAllocator = packetBytes,
): Uint8Array {
  const begin = (length: number): Uint8Array => {
    const bytes = room(headerBytes + length);
    writeFields(headerFields, header, bytes, 0);
    writeFrame(bytes, packetTypes.indexOf(body.is));
    return bytes;
  };
  switch (body.is) {
    case 'ping':
    case 'pong':
    case 'meet':
      return encodeHeartbeat(body, begin);
    case 'fail': {
      const bytes = begin(idLength);
      writeLatin1(body.id, bytes, headerBytes);
      return bytes;
    }
    case 'publish':
    case 'publishshard':
      return writePublication(body, begin(publicationBytes(body)), headerBytes);
    case 'update': {
      const bytes = begin(updateBytes);
      writeFields(updateFields, body.update, bytes, headerBytes);
      return bytes;
    }
    default:
      return begin(0);
  }
}

export function encodeLightPacket(
  body: Publication,
  room: PacketAllocator = packetBytes,
): Uint8Array {
  const bytes = room(lightHeaderBytes + publicationBytes(body));
  writeFrame(bytes, lightType | packetTypes.indexOf(body.is));
  return writePublication(body, bytes, lightHeaderBytes);
}

function writeFrame(bytes: Uint8Array, type: number): void {
  writeLatin1(signature, bytes, 0);
  writeNumber(bytes, frameFields.length.at, 4, bytes.length);
  writeNumber(bytes, frameFields.version.at, 2, version);
  writeNumber(bytes, frameFields.type.at, 2, type);
}

function publicationBytes({ channel, message }: Publication): number {
  return 8 + channel.length + message.length;
}

function writePublication(body: Publication, bytes: Uint8Array, at: number): Uint8Array {
  const { channel, message } = body;
  writeNumber(bytes, at, 4, channel.length);
  writeNumber(bytes, at + 4, 4, message.length);
  bytes.set(channel, at + 8);
  bytes.set(message, at + 8 + channel.length);
  return bytes;
}

function encodeHeartbeat(
  { extensions, gossip, proof }: Heartbeat,
  begin: PacketAllocator,
): Uint8Array {
  const rows = extensions === undefined ? [] : rowsOf(extensions);
  const gossipEnd = headerBytes + gossip.length * gossipBytes;
  const length = rows.reduce((sum, row) => sum + row.length, gossipEnd - headerBytes);
  const bytes = begin(length);
  if (proof !== undefined) writeLatin1(proof, bytes, proofField.at);
  writeNumber(bytes, frameFields.count.at, 2, gossip.length);
  writeNumber(bytes, frameFields.extensions.at, 2, rows.length);
  gossip.forEach((entry, i) => {
    writeGossip(entry, bytes, headerBytes + i * gossipBytes);
  });
  let at = gossipEnd;
  for (const { content, length, ttlSeconds, type } of rows) {
    writeNumber(bytes, at, 4, length);
    writeNumber(bytes, at + 4, 2, type);
    const end = writeLatin1(content, bytes, at + extensionHeadBytes);
    if (ttlSeconds > 0) writeNumber(bytes, end, 8, ttlSeconds);
    at += length;
  }
  return bytes;
}

/** Writes one gossip entry. This unrolled code is faster than `writeFields`. */
function writeGossip(entry: Gossip, bytes: Uint8Array, at: number): void {
  writeLatin1(entry.id, bytes, at + gossipFields.id.at);
  writeNumber(bytes, at + gossipFields.pingSentSeconds.at, 4, entry.pingSentSeconds);
  writeNumber(bytes, at + gossipFields.pongReceivedSeconds.at, 4, entry.pongReceivedSeconds);
  writeLatin1(entry.host.slice(0, hostBytes), bytes, at + gossipFields.host.at);
  writeNumber(bytes, at + gossipFields.port.at, 2, entry.port);
  writeNumber(bytes, at + gossipFields.busPort.at, 2, entry.busPort);
  writeNumber(bytes, at + gossipFields.flags.at, 2, entry.flags);
  writeNumber(bytes, at + gossipFields.otherPort.at, 2, entry.otherPort);
}

interface ExtensionRow {
  readonly type: number;
  readonly content: string;
  readonly ttlSeconds: number;
  readonly length: number;
}

function rowsOf(extensions: Extensions): ExtensionRow[] {
  const { forgotten, hostname, humanName, openSlots, shardId, views } = extensions;
  const rows: ExtensionRow[] = [];
  const add = (type: number, content: string, more: number, ttlSeconds = 0): void => {
    // The content and the `more` bytes after it are padded to a multiple of 8.
    const length = extensionHeadBytes + 8 * Math.ceil((content.length + more) / 8);
    rows.push({ type, content, ttlSeconds, length });
  };
  if (hostname !== '') add(extensionTypes.hostname, hostname, 1);
  if (humanName !== '') add(extensionTypes.humanName, humanName, 1);
  for (const { id, ttlSeconds } of forgotten) add(extensionTypes.forgotten, id, 8, ttlSeconds);
  if (shardId !== '') add(extensionTypes.shardId, shardId, 0);
  if (views !== '') add(extensionTypes.views, views, 1);
  if (openSlots !== '') add(extensionTypes.openSlots, openSlots, 1);
  return rows;
}

/**
 * Allocates zeroed bytes. Short packets share a buffer, which is cheaper than allocating a buffer
 * for each.
 */
function packetBytes(length: number): Uint8Array {
  if (length > slabBytes / 8) return new Uint8Array(length);
  if (slabEnd + length > slabBytes) {
    slab = new Uint8Array(slabBytes);
    slabEnd = 0;
  }
  slabEnd += length;
  return slab.subarray(slabEnd - length, slabEnd);
}
