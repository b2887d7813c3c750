/** Normalizes IP addresses so that nodes can compare them. */
import { asciiLower } from '../../common/base/ascii.ts';

/** Returns the canonical form of an IPv4 or IPv6 address, or undefined if `text` is neither. */
export function normalAddress(text: string): string | undefined {
  if (/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) {
    const parts = text.split('.').map(Number);
    return parts.every((part) => part < 256) ? parts.join('.') : undefined;
  }
  return text.includes(':') ? normalIpv6(asciiLower(text)) : undefined;
}

const groupCount = 8;

/** Returns the 4 or 16 bytes of an address, or undefined if `text` is not an address. */
export function addressBytes(text: string): readonly number[] | undefined {
  const normal = normalAddress(text);
  if (normal === undefined) return undefined;
  if (!normal.includes(':')) return normal.split('.').map(Number);
  return ipv6Groups(normal)?.flatMap((group) => {
    const value = Number.parseInt(group, 16);
    return [value >> 8, value & 0xff];
  });
}

function normalIpv6(text: string): string | undefined {
  const groups = ipv6Groups(text);
  return groups && shortest(groups.map((group) => Number.parseInt(group, 16).toString(16)));
}

function ipv6Groups(text: string): readonly string[] | undefined {
  const halves = text.split('::');
  if (halves.length > 2) return undefined;
  const [head, tail = []] = halves.map((half) => (half === '' ? [] : half.split(':')));
  const missing = groupCount - head.length - tail.length;
  if (halves.length === 1 ? missing !== 0 : missing < 1) return undefined;
  const groups = [...head, ...Array.from({ length: missing }, () => '0'), ...tail];
  return groups.every((group) => /^[0-9a-f]{1,4}$/.test(group)) ? groups : undefined;
}

/** Replaces the longest run of two or more zero groups with `::`. The first run wins a tie. */
function shortest(groups: readonly string[]): string {
  let best = { at: 0, length: 1 };
  for (let at = 0; at < groups.length; at++) {
    let length = 0;
    while (groups[at + length] === '0') length++;
    if (length > best.length) best = { at, length };
  }
  if (best.length < 2) return groups.join(':');
  return `${groups.slice(0, best.at).join(':')}::${groups.slice(best.at + best.length).join(':')}`;
}
