/** Spoils the restart image of a stopped server. That must change nothing but the start's time. */
import type { Prng } from '../../common/base/prng.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Platform } from '../../common/platform/platform.ts';

/** Makes a server write an image of any data set. */
export const imageArgs = ['--restart-image-min-size', '0'];
export const imagePath = 'dump.rdb.image';

export const spoilings = ['absent', 'stale', 'truncated', 'corrupted', 'zeroed'] as const;
export type Spoiling = (typeof spoilings)[number];

export class ImageSpoiler {
  /** The first image that was seen. */
  #old: Uint8Array | undefined;

  /** Leaves half of the images as they are. */
  draw(platform: Platform, random: Prng): void {
    this.apply(platform, random, random.chance(0.5) ? undefined : random.pick(spoilings));
  }

  apply({ disk }: Platform, random: Prng, how: Spoiling | undefined): void {
    const found = disk.readAllNow(imagePath);
    const present = found instanceof Failure ? undefined : found;
    this.#old ??= present;
    const bytes = how === 'stale' ? this.#old : present && spoiled(present, random, how);
    if (bytes === present) return;
    disk.unlinkNow(imagePath);
    if (bytes === undefined) return;
    const file = disk.openNow(imagePath, 'write');
    if (file instanceof Failure) return;
    file.writeNow(bytes, 0, bytes.length);
    file.closeNow();
  }
}

function spoiled(image: Uint8Array, random: Prng, how: Spoiling | undefined) {
  if (how === undefined || image.length === 0) return image;
  if (how === 'absent') return undefined;
  // The label, the RDB part and the CRCs are short, so the ends get more than their share.
  const near = random.below(Math.min(image.length, 400));
  const at = random.pick([near, image.length - 1 - near, random.below(image.length)]);
  if (how === 'truncated') return image.slice(0, at);
  const copy = image.slice();
  if (how === 'zeroed') copy.fill(0, at);
  else copy[at] ^= 1 << random.below(8);
  return copy;
}
