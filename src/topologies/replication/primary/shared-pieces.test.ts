/**
 * Tests sharing one RDB payload among replicas that read at different speeds. Each replica must be
 * sent every piece (byte range) of the payload unchanged.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { type PieceReader, SharedPieces } from './shared-pieces.ts';

/** A producer that reuses the memory of released pieces. */
class Maker {
  readonly shared = new SharedPieces((pieces) => this.#free.push(...this.#out.splice(0, pieces)));
  readonly #free: Uint8Array[] = [];
  readonly #out: Uint8Array[] = [];
  made = 0;

  make(): void {
    const piece = this.#free.shift() ?? new Uint8Array(1);
    piece[0] = this.made++;
    this.#out.push(piece);
    this.shared.push(piece);
  }
}

/** A connection to a replica. It finishes sending a piece only when it asks for the next piece. */
class Sender {
  readonly reader: PieceReader;
  readonly sent: number[] = [];
  isAtEnd = false;
  #sending: Uint8Array | undefined;

  constructor(shared: SharedPieces) {
    this.reader = shared.read(() => undefined);
  }

  goOn(): void {
    if (this.#sending !== undefined) this.sent.push(this.#sending[0]);
    this.#sending = undefined;
    const piece = this.reader.next();
    if (piece === 'end') this.isAtEnd = true;
    else this.#sending = piece?.bytes;
  }
}

const senders = 3;
const often = (does: 'make' | 'send', times: number) => Array.from({ length: times }, () => does);
const step = fc.record({
  does: fc.constantFrom('leave', ...often('make', 15), ...often('send', 30)),
  who: fc.nat(senders - 1),
});

test('every replica is sent the whole payload, however slow the others are', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 120 }), (steps) => {
      const maker = new Maker();
      const all = Array.from({ length: senders }, () => new Sender(maker.shared));
      const there = new Set(all);
      for (const { does, who } of steps) {
        const sender = all[who];
        if (does === 'make') maker.make();
        else if (!there.has(sender)) continue;
        else if (does === 'send') sender.goOn();
        else if (there.delete(sender)) maker.shared.leave(sender.reader);
      }
      maker.shared.end();
      const whole = Array.from({ length: maker.made }, (_, index) => index);
      for (const sender of there) {
        while (!sender.isAtEnd) sender.goOn();
        assert.deepEqual(sender.sent, whole);
      }
    }),
  );
});

test('a piece is released when the slowest replica has sent it, not when it was handed out', () => {
  let released = 0;
  const shared = new SharedPieces((pieces) => {
    released += pieces;
  });
  const [quick, slow] = [shared.read(() => undefined), shared.read(() => undefined)];
  shared.push(new Uint8Array(1));
  shared.push(new Uint8Array(1));
  slow.next();
  for (let asked = 0; asked < 3; asked++) quick.next();
  assert.equal(released, 0);
  slow.next();
  assert.equal(released, 1);
});
