/** The entry point of the playground's workers. The first request decides what a worker runs. */
import type { FromWorker, Request } from '../model/messages.ts';
import { selectionOf } from './aof-parts.ts';
import { Database } from './database.ts';
import { Player } from './player.ts';

declare const self: {
  onmessage: (event: { readonly data: { readonly id: number; readonly request: Request } }) => void;
  postMessage(message: FromWorker): void;
};

const post = (message: FromWorker): void => self.postMessage(message);
const database = new Database(post);
const player = new Player(post);

async function serve(request: Request): Promise<unknown> {
  switch (request.is) {
    case 'select':
      return selectionOf(request.files);
    case 'open':
      return database.open(request.selection);
    case 'run':
      return database.run(request.caller, request.commands, request.stringBytes);
    default:
      return player.serve(request);
  }
}

self.onmessage = ({ data: { id, request } }) => {
  serve(request).then(
    (value) => post({ is: 'result', id, value }),
    (error: Error) => post({ is: 'result', id, error: error.message }),
  );
};
