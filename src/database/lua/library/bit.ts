/** The `bit` library (Lua BitOp 1.0): operations on the low 32 bits, with signed results. */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { type Args, type Library, numberArg, plain } from './arguments.ts';
import { lowBits } from './bytes.ts';

function bitsArg(args: Args, index: number): number {
  return lowBits(numberArg(args, index));
}

/** Creates a function that folds an operation over all its arguments. */
function fold(combine: (a: number, b: number) => number): Library[string] {
  return plain((...args) => {
    let bits = bitsArg(args, 0);
    for (let i = args.length - 1; i > 0; i--) bits = combine(bits, bitsArg(args, i));
    return bits;
  });
}

function shift(move: (bits: number, by: number) => number): Library[string] {
  return plain((...args) => {
    const bits = bitsArg(args, 0);
    return move(bits, bitsArg(args, 1) & 31) | 0;
  });
}

export const bitLibrary: Library = {
  tobit: plain((...args) => bitsArg(args, 0)),
  bnot: plain((...args) => ~bitsArg(args, 0)),
  band: fold((a, b) => a & b),
  bor: fold((a, b) => a | b),
  bxor: fold((a, b) => a ^ b),
  lshift: shift((bits, by) => bits << by),
  rshift: shift((bits, by) => bits >>> by),
  arshift: shift((bits, by) => bits >> by),
  rol: shift((bits, by) => (bits << by) | (bits >>> (32 - by))),
  ror: shift((bits, by) => (bits << (32 - by)) | (bits >>> by)),
  bswap: plain((...args) => {
    const bits = bitsArg(args, 0);
    return (bits >>> 24) | ((bits >>> 8) & 0xff00) | ((bits & 0xff00) << 8) | (bits << 24);
  }),
  tohex: plain((...args) => {
    const digits = args.length < 2 ? 8 : bitsArg(args, 1);
    const count = Math.min(8, Math.abs(digits));
    const text = (bitsArg(args, 0) >>> 0)
      .toString(16)
      .padStart(8, '0')
      .slice(8 - count);
    return digits < 0 ? asciiUpper(text) : text;
  }),
};
