import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { decodePacket, encodeLightPacket, encodePacket, packetLength } from './codec.ts';
import { slotBytes, writeNumber } from './fields.ts';
import { type Body, type Gossip, type Header, isHeartbeat } from './packet.ts';

const id = 'a'.repeat(40);
const other = 'b'.repeat(40);

const header: Header = {
  port: 7000,
  currentEpoch: 2 ** 40,
  configEpoch: 6,
  offset: 5_000_000_000,
  sender: id,
  slots: Uint8Array.from({ length: slotBytes }, (_, i) => i & 0xff),
  primary: other,
  host: '127.0.0.1',
  dialect: 'starling',
  candidacy: 1,
  otherPort: 0,
  busPort: 17_000,
  flags: 2,
  state: 1,
  marks: 4,
};

const gossip: Gossip = {
  id: other,
  pingSentSeconds: 0,
  pongReceivedSeconds: 1_700_000_000,
  host: '::1',
  port: 7001,
  busPort: 17_001,
  flags: 1,
  otherPort: 0,
};

const ping = {
  is: 'ping',
  gossip: [gossip],
  extensions: {
    hostname: 'db1.example',
    humanName: 'first',
    shardId: other,
    views: '10.0.0.0/8=a',
    openSlots: '[7->-a]',
    forgotten: [{ id, ttlSeconds: 60 }],
  },
} as const satisfies Body;

const bodies: readonly (readonly [Body, bytes: number])[] = [
  [ping, 2256 + 104 + 24 + 16 + 56 + 48 + 24 + 16],
  [{ is: 'pong', gossip: [], extensions: undefined }, 2256],
  [{ is: 'fail', id: other }, 2296],
  [{ is: 'publish', channel: Uint8Array.of(1, 2), message: Uint8Array.of(0) }, 2267],
  [{ is: 'auth-req' }, 2256],
  [{ is: 'update', update: { configEpoch: 9, id: other, slots: header.slots } }, 4352],
];

describe('a packet has the length that Redis expects, and round-trips', () => {
  for (const [body, length] of bodies) {
    test(body.is, () => {
      const bytes = encodePacket({ header, body });
      assert.equal(bytes.length, length);
      assert.equal(packetLength(bytes, 0), length);
      assert.deepEqual(decodePacket(bytes), { header, body });
    });
  }
});

describe('the light header', () => {
  const body = {
    is: 'publishshard',
    channel: Uint8Array.of(7),
    message: Uint8Array.of(8),
  } as const;

  test('has the layout that Valkey uses, and round-trips', () => {
    const bytes = encodeLightPacket(body);
    const frame = [0, 0, 0, 26, 0, 1, 0, 0, 0x80, 10, 0, 0];
    assert.deepEqual([...bytes.subarray(4)], [...frame, 0, 0, 0, 1, 0, 0, 0, 1, 7, 8]);
    assert.equal(packetLength(bytes, 0), 26);
    assert.deepEqual(decodePacket(bytes), { header: undefined, body });
  });

  test('is rejected if it is truncated, or if its type needs the full header', () => {
    const bytes = encodeLightPacket(body);
    for (let end = 16; end < bytes.length; end++) {
      assert.equal(decodePacket(bytes.subarray(0, end)), 'broken');
    }
    bytes[13] = 0;
    assert.equal(decodePacket(bytes), 'foreign');
    bytes[12] = 0;
    assert.equal(decodePacket(bytes), 'broken');
  });
});

test('any human-readable node name is accepted, without characters special in nodes.conf', () => {
  const names = {
    'rack 1, left': 'rack-1--left',
    'citt\xc3\xa0-1': 'citt\xc3\xa0-1',
    "Bob's\n": 'Bob-s-',
  };
  for (const [humanName, taken] of Object.entries(names)) {
    const body: Body = { ...ping, extensions: { ...ping.extensions, humanName } };
    const packet = decodePacket(encodePacket({ header, body }));
    assert.ok(typeof packet === 'object' && isHeartbeat(packet.body), humanName);
    assert.equal(packet.body.extensions?.humanName, taken);
  }
});

test('fields are at the same offsets as in Redis', () => {
  const bytes = encodePacket({ header, body: ping });
  assert.equal(latin1(bytes, 0, 4), 'RCmb');
  assert.deepEqual([...bytes.subarray(8, 16)], [0, 1, 0x1b, 0x58, 0, 0, 0, 1]);
  assert.equal(latin1(bytes, 40, 80), id);
  assert.equal(latin1(bytes, 2128, 2168), other);
  assert.deepEqual([...bytes.subarray(2214, 2216)], [0, 6]);
  assert.equal(latin1(bytes, 2256, 2296), other);
});

describe('an inconsistent packet is reported as malformed', () => {
  const cases: Record<string, (bytes: Uint8Array) => Uint8Array> = {
    'more nodes than there is room for': (bytes) => {
      writeNumber(bytes, 14, 2, 65_535);
      return bytes;
    },
    'an extension without length': (bytes) => {
      writeNumber(bytes, 2256 + 104, 4, 0);
      return bytes;
    },
    'an extension that is longer than the packet': (bytes) => {
      writeNumber(bytes, 2256 + 104, 4, 0xffff_fff8);
      return bytes;
    },
    'bytes that belong to nothing': (bytes) => Uint8Array.from([...bytes, 0]),
    'an id that is none': (bytes) => {
      bytes[2256] = 0x0a;
      return bytes;
    },
    'an epoch beyond reckoning': (bytes) => {
      bytes.fill(0xff, 16, 24);
      return bytes;
    },
    'an address that would be two words in a file': (bytes) => {
      bytes[2168] = 0x20;
      return bytes;
    },
  };
  for (const [name, spoil] of Object.entries(cases)) {
    test(name, () => {
      assert.equal(decodePacket(spoil(encodePacket({ header, body: ping }))), 'broken');
    });
  }
});

test('other protocol versions and unknown types are reported as foreign', () => {
  const bytes = encodePacket({ header, body: ping });
  bytes[13] = 99;
  assert.equal(decodePacket(bytes), 'foreign');
  bytes[13] = 0;
  bytes[9] = 2;
  assert.equal(decodePacket(bytes), 'foreign');
});
