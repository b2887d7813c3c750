/**
 * The current user's command permissions. Views use them to hide actions that the user is not
 * allowed to perform, but the server enforces the permissions in any case. ACL key patterns are not
 * considered here; the server checks them when a command runs.
 */
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';

/** Returns true if the user is allowed to run the command. Takes a full name: `config|set`. */
export type May = (command: string) => boolean;

export const MayContext = createContext<May>(() => false);

export function useMay(): May {
  return useContext(MayContext);
}
