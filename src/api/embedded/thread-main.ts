/** The entry point of the server's thread, where the code is not bundled. */
import { serveThread } from './server/program.ts';

serveThread();
