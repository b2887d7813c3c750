/** Sends emails in the background. Each email is a job in a BullMQ queue. */
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';

const name = 'mails';

export class Mailer {
  #connection;
  #queue;
  #worker;

  /**
   * `redis` holds the ioredis options. `send` is called for each email, and is retried if it fails.
   */
  constructor(redis, send) {
    this.#connection = new Redis({ ...redis, maxRetriesPerRequest: null });
    const connection = this.#connection;
    this.#queue = new Queue(name, { connection });
    this.#worker = new Worker(name, ({ data }) => send(data), { connection });
    // Ignore errors: the connection, the queue and the worker reconnect automatically.
    for (const each of [connection, this.#queue, this.#worker]) each.on('error', () => {});
  }

  async order(mail, delayMs = 0) {
    const options = { delay: delayMs, attempts: 3, removeOnComplete: false };
    await this.#queue.add('mail', mail, { jobId: `mail-${mail.id}`, ...options });
  }

  async close() {
    await this.#worker.close(true);
    await this.#queue.close();
    this.#connection.disconnect();
  }
}
