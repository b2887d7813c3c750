/**
 * Tests Node's internal socket API once, on a loopback connection, before the API is used for
 * clients. The API is undocumented, so its functions might exist but behave differently than
 * expected. `near` is the connecting end of the connection, and `far` is the accepted end.
 *
 *   near ── write before connecting ──▶ far     must be pending, then complete
 *   near ── write after connecting ───▶ far     must complete immediately
 *
 * (1) If the system does not permit the connection, the test is inconclusive and the API is used
 *     anyway.
 */
import { type AddressInfo, createServer, type Server } from 'node:net';
import { clearTimeout, setTimeout } from '../timers.ts';
import { acceptHandles, type Handle, type SocketInternals } from './socket-internals.ts';

const host = '127.0.0.1';
const message = Uint8Array.of(0, 255, 13, 10, 42);
/** This timeout expires only if nothing arrives. The test normally takes less than 1 ms. */
const probeTimeoutMs = 2000;

type OnVerdict = (areGood: boolean) => void;

const verdicts = new WeakMap<SocketInternals, boolean | OnVerdict[]>();

/** The newest version of Node on which the project's tests run the probe. */
const testedVersionMax = 26;
let skipsTestedVersions = false;

/** Omits the probe where its result is known, for a thread that must not open a TCP port. */
export function skipProbeIfTested(): void {
  skipsTestedVersions =
    process.platform !== 'win32' && Number.parseInt(process.versions.node, 10) <= testedVersionMax;
}

/** Passes the test's result to `onVerdict`, synchronously if it is already known. */
export function whenProbed(internals: SocketInternals, onVerdict: OnVerdict): void {
  const known = skipsTestedVersions || verdicts.get(internals);
  if (typeof known === 'boolean') onVerdict(known);
  else if (known !== undefined) known.push(onVerdict);
  else {
    const waiting = [onVerdict];
    verdicts.set(internals, waiting);
    new Trial(internals, (areGood) => {
      verdicts.set(internals, areGood);
      for (const each of waiting) each(areGood);
    }).begin();
  }
}

class Trial {
  readonly #internals: SocketInternals;
  readonly #onVerdict: OnVerdict;
  readonly #server: Server;
  readonly #timer = setTimeout(() => this.#end(false), probeTimeoutMs);
  #near: Handle | undefined;
  #far: Handle | undefined;
  /** The first write has completed. */
  #isSent = false;
  #gotBytes = 0;
  #isOver = false;

  constructor(internals: SocketInternals, onVerdict: OnVerdict) {
    this.#internals = internals;
    this.#onVerdict = onVerdict;
    // Node calls this only if `acceptHandles` has no effect.
    this.#server = createServer((socket) => {
      socket.destroy();
      this.#end(false);
    });
    this.#server.once('error', () => this.#end(true));
  }

  begin(): void {
    this.#server.listen({ host, port: 0 }, () => this.#attempt(() => this.#connect()));
  }

  #connect(): void {
    acceptHandles(this.#server, (result) => {
      if (typeof result === 'number') this.#end(true);
      else this.#far = result;
      this.#exchange();
    });
    const { port } = this.#server.address() as AddressInfo;
    const connected = (result: Handle | number): void => {
      if (typeof result === 'number') this.#end(true);
    };
    this.#internals.connect({ host, port }, connected, (near) => {
      this.#near = near;
      const pending = this.#internals.write(near, message, 0, message.length);
      if (typeof pending !== 'object' || near.writeQueueSize !== message.length) {
        this.#end(false);
        return;
      }
      pending.oncomplete = (status) => {
        this.#isSent = status === 0;
        this.#exchange();
      };
    });
  }

  #exchange(): void {
    if (this.#isOver || !this.#isSent || this.#near === undefined) return;
    if (this.#far !== undefined) this.#attempt(() => this.#write());
  }

  #write(): void {
    const internals = this.#internals;
    const far = this.#far as Handle;
    far.useUserBuffer(internals.inbox.window.buffer);
    far.take = undefined;
    far.owner = { read: (length) => this.#read(length), wasCut: () => {} };
    far.onread = internals.onread;
    const taken = internals.write(this.#near as Handle, message, 0, message.length);
    if (taken === undefined) far.readStart();
    else this.#end(false);
  }

  #read(length: number): undefined {
    const { bytes } = this.#internals.inbox;
    for (let i = 0; i < length; i++) {
      if (bytes[i] !== message[this.#gotBytes++ % message.length]) this.#end(false);
    }
    if (length <= 0 || this.#gotBytes > 2 * message.length) this.#end(false);
    else if (this.#gotBytes === 2 * message.length) this.#end(true);
  }

  #attempt(work: () => void): void {
    try {
      work();
    } catch {
      this.#end(false);
    }
  }

  #end(areGood: boolean): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#timer);
    this.#server.close();
    for (const handle of [this.#near, this.#far]) this.#attempt(() => handle?.close(() => {}));
    this.#onVerdict(areGood);
  }
}
