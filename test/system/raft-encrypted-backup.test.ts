/**
 * A simulated Raft group with the real encryption, which tests under `src/platforms/sim` cannot
 * import.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../src/common/base/bytes.ts';
import { Failure } from '../../src/common/platform/failure.ts';
import { nodeEncryption } from '../../src/platforms/node/age.ts';
import { SimBucket } from '../../src/platforms/sim/bucket.ts';
import { Group } from '../../src/platforms/sim/raft/group.ts';

/** A key pair from age-keygen, for tests only. */
const publicKey = 'age1qladms6xhqqycurm8aw9j6uulmksdd2z3me6zvyzqw4w4s7cdyrs78033s';
const secretKey = 'AGE-SECRET-KEY-15NG0CW4K5CGXA6GQQKST0TCDVRAXMA5XRR6AVYY90M5GW7K9E8SS03X406';
const s3 = [
  ...['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'],
  ...['--backup-s3-secret-key', 's'],
];

function groupOn(bucket: SimBucket, seed: number, args: readonly string[]): Group {
  const group = new Group(seed, { starts: false, args: [...s3, ...args] });
  for (const member of group.members) {
    const file = member.machine.disk.open('/key', 'write');
    assert(!(file instanceof Failure));
    file.write(0, latin1Bytes(secretKey), 0, secretKey.length);
    member.equip = (platform) => {
      return { ...platform, web: bucket.web(platform.clock), encryption: nodeEncryption };
    };
    member.boot();
  }
  group.settle();
  return group;
}

test("a group's users are encrypted with its backup, and restored with the secret key", () => {
  const bucket = new SimBucket(1);
  const to = ['--backup-to', 's3://bucket', '--backup-name', 'shop'];
  const old = groupOn(bucket, 1, [...to, '--backup-recipients', publicKey]);
  old.ask(old.leader, 'ACL', 'SETUSER', 'app', 'on', '>pw');
  old.advance(5000);
  assert([...bucket.files.keys()].some((name) => name.endsWith('.settings.age')));
  for (const bytes of bucket.files.values()) {
    assert.doesNotMatch(latin1(bytes, 0, bytes.length), /user app/);
  }
  const from = ['--restore-from', 's3://bucket/shop', '--restore-identity', '/key'];
  const group = groupOn(bucket, 2, from);
  assert.equal(group.ask(group.leader, 'AUTH', 'app', 'pw'), 'OK');
});
