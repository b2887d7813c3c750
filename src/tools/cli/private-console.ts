/** `--console`: asks an embedded database for its web console, which stays open while this runs. */
import { connect } from 'node:net';
import { unicodeText } from '../../common/base/byte-text.ts';
import { socketAddress } from '../../host/local-socket.ts';
import { print, printError } from './output.ts';

export function runConsole(directory: string): Promise<number> {
  const socket = connect(socketAddress(unicodeText(directory), 'console'));
  let problem = 'the database has stopped';
  socket.setEncoding('latin1').on('data', print);
  socket.on('error', () => {
    problem = `no application has ${directory} open`;
  });
  return new Promise((done) => {
    socket.once('close', () => {
      printError(`The console is closed: ${problem}`);
      done(1);
    });
  });
}
