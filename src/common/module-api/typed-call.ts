/**
 * Sends one call of the typed client under the name that its server understands (`typed-name.ts`).
 *
 * (1) A call is sent again only after an error which proves that the command did not run.
 * (2) A server of 0.7.0 cannot load a command with `compatibleSince`, so it has an older version.
 *     Such a command is never sent unchecked.
 * (3) A call that is sent again can be overtaken by the next command. In a cluster with both kinds
 *     of server, that would happen at every change of shard. Once a server of 0.7.0 has run one of
 *     its calls, a cluster client therefore sends what the client of 0.7.0 sends.
 */
import { ReplyError } from './definition.ts';
import type { Request, Send } from './senders.ts';
import { typedSuffix, uncheckedRefusal, uncheckedSuffix } from './typed-name.ts';
import { resultOf, serverVersionOf } from './typed-reply.ts';
import { warnOfVersion } from './version-warning.ts';

export interface Caller {
  readonly client: object;
  readonly isCluster: boolean;
  readonly send: Send;
  readonly module: string;
  readonly version: number;
}

export interface TypedCall {
  /** It has the command's plain name. */
  readonly request: Request;
  readonly suffix: string;
  /** True if the command has a `compatibleSince` above 1. */
  readonly hasChanged: boolean;
}

/** The clients whose latest server did not know checked calls. */
const withOldServer = new WeakSet<object>();
/** The cluster clients of (3). */
const withMixedCluster = new WeakSet<object>();
/** Each attempt can reach another server while a group is being upgraded. */
const attemptsMax = 4;

export async function sendTyped(caller: Caller, call: TypedCall): Promise<unknown> {
  const { client, module, send, version } = caller;
  const { hasChanged, request } = call;
  if (!hasChanged && withMixedCluster.has(client)) {
    return resultOf(await send({ ...request, name: request.name + typedSuffix }));
  }
  const unknown = `ERR unknown command '${request.name}`;
  for (let attempt = 1, isChecked = hasChanged || !withOldServer.has(client); ; attempt++) {
    let reply: unknown;
    try {
      reply = await send({
        ...request,
        name: request.name + (isChecked ? call.suffix : uncheckedSuffix),
      });
    } catch (error) {
      const message = String((error as Error | undefined)?.message);
      const isRefused = isChecked
        ? message.startsWith(`${unknown}${typedSuffix}:`)
        : message === uncheckedRefusal;
      if (message.startsWith(unknown + uncheckedSuffix)) {
        withOldServer.delete(client);
        (error as Error).message = message.replace(uncheckedSuffix, typedSuffix);
      }
      if (!isRefused || attempt === attemptsMax) throw error;
      if (hasChanged) {
        throw new ReplyError(
          `${unknown}': the caller has version ${version} of the module '${module}', and the ` +
            'server lacks the module, or runs an earlier version on Starling 0.7.0 or older',
        );
      }
      if (isChecked) withOldServer.add(client);
      else withOldServer.delete(client);
      isChecked = !isChecked;
      continue;
    }
    if (!isChecked && caller.isCluster) withMixedCluster.add(client);
    const other = serverVersionOf(reply);
    if (other === undefined) return resultOf(reply);
    warnOfVersion(module, [version, other]);
    return resultOf((reply as unknown[])[1]);
  }
}
