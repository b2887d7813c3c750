/**
 * The current user's command permissions. Views use them to hide actions that the user is not
 * allowed to perform, but the server enforces the permissions in any case. Within a key's panel,
 * they are the permissions for that key.
 */
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { containers } from '../model/containers.ts';
import { readAllowed } from './api.ts';

/** Returns true if the user is allowed to run the command. Takes a full name: `config|set`. */
export type May = (command: string) => boolean;

export const MayContext = createContext<May>(() => false);

export function useMay(): May {
  return useContext(MayContext);
}

const keyCommands = ['expire', 'persist', 'renamenx', 'unlink', 'del', 'eval'];
const valueCommands = ['set', 'json.set', 'json.arrappend', 'json.del'];

export async function readKeyMay(key: string, type: string, database: number): Promise<May> {
  const container = containers[type];
  const names = [...keyCommands, ...(container ? Object.values(container.needs) : valueCommands)];
  // Only the keys of a request are checked. The second argument is a key for some commands.
  const words = (name: string): string[] =>
    name === 'eval' ? [name, '', '1', key] : [name, key, key];
  const allowed = await readAllowed(names.map(words), database);
  return (command) => allowed[names.indexOf(command)] === true;
}
