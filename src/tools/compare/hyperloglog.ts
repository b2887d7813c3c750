/**
 * Decodes a HyperLogLog. Equal ones can be different strings: each is sparse or dense, and PFCOUNT
 * caches its result in the header, even on a replica.
 */

const headerBytes = 16;
const registerCount = 16_384;
const registerBits = 6;

/** Returns one character per register, or undefined if the string is not a HyperLogLog. */
export function registersOf(value: string): string | undefined {
  if (value.startsWith('HYLL\0')) return dense(value.slice(headerBytes));
  return value.startsWith('HYLL\x01') ? sparse(value.slice(headerBytes)) : undefined;
}

function dense(body: string): string | undefined {
  if (body.length * 8 !== registerCount * registerBits) return undefined;
  const registers = Buffer.alloc(registerCount);
  for (let i = 0; i < registerCount; i++) {
    const bit = i * registerBits;
    const pair = body.charCodeAt(bit >> 3) | (body.charCodeAt((bit >> 3) + 1) << 8);
    registers[i] = (pair >> (bit & 7)) & 0x3f;
  }
  return registers.toString('latin1');
}

/** The runs are 00LLLLLL and 01LLLLLL LLLLLLLL for zeros, and 1VVVVVLL for other values. */
function sparse(body: string): string | undefined {
  let registers = '';
  for (let at = 0; at < body.length && registers.length <= registerCount; at++) {
    const code = body.charCodeAt(at);
    if (code & 0x80)
      registers += String.fromCharCode(((code >> 2) & 0x1f) + 1).repeat((code & 3) + 1);
    else if (code & 0x40)
      registers += '\0'.repeat((((code & 0x3f) << 8) | body.charCodeAt(++at)) + 1);
    else registers += '\0'.repeat(code + 1);
  }
  return registers.length === registerCount ? registers : undefined;
}
