/** An error that fails a whole REST request. Each character of the message stands for one byte. */
export class RestError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
