/**
 * Reduces a source map to line granularity, which is enough for stack traces and shrinks the map to
 * a third of its size. If consecutive segments map to the same source line, only the first is kept.
 *
 * A map lists the segments of each output line as base64 VLQ deltas: output column, source, source
 * line, source column and name (https://tc39.es/ecma426/).
 */
interface SourceMap {
  readonly names: readonly string[];
  readonly mappings: string;
}

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const digitBits = 5;
const continuationBit = 1 << digitBits;

export function mapOfLines(text: string): string {
  const map = JSON.parse(text) as SourceMap;
  return JSON.stringify({ ...map, names: [], mappings: mappingsOfLines(map.mappings) });
}

function mappingsOfLines(mappings: string): string {
  /** Source, line and column of the current segment, and of the last one kept. */
  let at = [0, 0, 0];
  let kept = [0, 0, 0];
  const lines = mappings.split(';').map((line) => {
    let column = 0;
    let keptColumn = 0;
    const pieces: string[] = [];
    for (const piece of line === '' ? [] : line.split(',')) {
      const [columns, ...steps] = numbersOf(piece);
      column += columns;
      // Generated code without a source.
      if (steps.length === 0) continue;
      at = at.map((value, i) => value + steps[i]);
      const isSameLine = pieces.length > 0 && at[0] === kept[0] && at[1] === kept[1];
      if (isSameLine) continue;
      const differences = [column - keptColumn, ...at.map((value, i) => value - kept[i])];
      pieces.push(differences.map(textOf).join(''));
      kept = at;
      keptColumn = column;
    }
    return pieces.join(',');
  });
  return lines.join(';');
}

/** Decodes base64 VLQ. The lowest bit of each number is its sign. */
function numbersOf(text: string): readonly number[] {
  const numbers: number[] = [];
  let value = 0;
  let shift = 0;
  for (const digit of text) {
    const bits = digits.indexOf(digit);
    value += (bits & (continuationBit - 1)) << shift;
    shift += digitBits;
    if ((bits & continuationBit) !== 0) continue;
    numbers.push((value & 1) === 1 ? -(value >> 1) : value >> 1);
    value = 0;
    shift = 0;
  }
  return numbers;
}

function textOf(number: number): string {
  let value = number < 0 ? (-number << 1) | 1 : number << 1;
  let text = '';
  do {
    const rest = value >> digitBits;
    text += digits[(value & (continuationBit - 1)) | (rest > 0 ? continuationBit : 0)];
    value = rest;
  } while (value > 0);
  return text;
}
