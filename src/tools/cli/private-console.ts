/**
 * `--console`: asks an embedded database for its web console, which stays open while this runs.
 *
 * The database's server moves when the application restarts. The browser therefore connects to a
 * port of this process, which relays to the current server, and each server gets the same token.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { unicodeText } from '../../common/base/byte-text.ts';
import { socketAddress } from '../../host/local-socket.ts';
import { print, printError } from './output.ts';

const host = '127.0.0.1';
const retryMs = 200;

export async function runConsole(directory: string): Promise<number> {
  let serverPort: number | undefined;
  const relay = createServer((browser) => {
    if (serverPort === undefined) browser.destroy();
    else pipeline(browser, connect(serverPort, host), browser, () => {});
  });
  await once(relay.listen(0, host), 'listening');
  const { port } = relay.address() as AddressInfo;
  for (let token = ''; ; await setTimeout(retryMs)) {
    let problem = `no application has ${directory} open`;
    await request(directory, token, (line) => {
      const [, ownPort, given] = /^http:\S+:(\d+)\/#token=(\S+)$/.exec(line) ?? [];
      if (given === undefined) problem = line;
      else {
        if (token === '') print(`http://${host}:${port}/#token=${given}\n`);
        serverPort = Number(ownPort);
        token ||= given;
      }
    });
    serverPort = undefined;
    if (token !== '') continue;
    relay.close();
    printError(`The console is not available: ${problem}`);
    return 1;
  }
}

/** Resolves when the server has gone, or if there is none. */
function request(directory: string, token: string, heard: (line: string) => void): Promise<void> {
  const socket = connect(socketAddress(unicodeText(directory), 'console'));
  socket.on('error', () => {}).write(`${token}\n`);
  createInterface(socket)
    .on('error', () => {})
    .on('line', heard);
  return new Promise((done) => socket.once('close', () => done()));
}
