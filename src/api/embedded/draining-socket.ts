/** The socket over which `Calls` reaches a server on another thread or in another process. */
import { Socket } from 'node:net';

type Written = (error?: Error | null) => void;

/** Unlike `Socket`, still reads what the server sent before its end made a write fail. */
export class DrainingSocket extends Socket {
  override _write(data: Uint8Array, encoding: BufferEncoding, done: Written): void {
    super._write(data, encoding, () => done());
  }

  override _writev(chunks: { chunk: unknown; encoding: BufferEncoding }[], done: Written): void {
    super._writev?.(chunks, () => done());
  }
}
