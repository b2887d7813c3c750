/**
 * Asks the user to confirm a failover or a slot migration. Shows the operation's effects, warnings
 * and commands (its `Plan`), and a button that runs the commands.
 */
import type { VNode } from 'preact';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { promptCommand, shellCommand } from '../../../common/replies/text.ts';
import type { Plan, Step } from '../model/topology.ts';
import { runOne, type Session } from './api.ts';
import { Action, CopyButton } from './parts.tsx';

export interface PlanProps {
  readonly plan: Plan;
  readonly label: string;
  readonly session: Session;
  readonly done: () => void;
}

export function PlanPart({ done, label, plan, session }: PlanProps): VNode {
  const { happens, steps, warnings } = plan;
  const carryOut = async (): Promise<void> => {
    for (const { address, command } of steps) {
      const node = address === '' || address === session.address ? undefined : address;
      await runOne(command, { node });
    }
    done();
  };
  const textOf = ({ address, command }: Step): string =>
    shellCommand(command, address || session.address);
  return (
    <>
      <h3>What will happen</h3>
      <ol class="happens">
        {happens.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ol>
      {warnings.length > 0 && (
        <ul class="findings">
          {warnings.map((text) => (
            <li key={text} class="bad">
              {text}
            </li>
          ))}
        </ul>
      )}
      {steps.map((step) => (
        <p key={step.address} class="quiet">
          On {step.address || session.address}:{' '}
          <code>{unicodeText(promptCommand(step.command))}</code>{' '}
          <CopyButton text={textOf(step)} label="Copy as command" />
        </p>
      ))}
      <footer>
        <Action kind="main" label={label} run={carryOut} />
      </footer>
    </>
  );
}
