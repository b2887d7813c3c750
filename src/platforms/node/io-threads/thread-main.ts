/** The entry point of an I/O thread. */
import { workerData } from 'node:worker_threads';
import { serveSockets } from './io-thread-job.ts';

serveSockets(workerData);
