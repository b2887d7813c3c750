/** Runs the checks of `starling doctor` through the console's server, and shows the report. */
import type { VNode } from 'preact';
import { errorOf } from '../../../common/replies/reply.ts';
import { listed, timeOfDay } from '../../../common/replies/units.ts';
import { diagnose } from '../../../tools/doctor/rules/diagnosis.ts';
import type { Transport } from '../../../tools/doctor/rules/node.ts';
import { conclusionOf, eventTitles } from '../../../tools/doctor/rules/report.ts';
import { survey } from '../../../tools/doctor/rules/survey.ts';
import { ApiError, run } from './api.ts';
import { useLoaded } from './hooks.ts';
import { Failure, Loading } from './parts.tsx';

const transport: Transport = {
  async ask(node, commands) {
    const replies = await run(commands, { node }).catch((error: unknown) => {
      // The server contacts only the nodes that it knows itself.
      if (!(error instanceof ApiError) || error.status !== 404) throw error;
      return commands.map(() => ({ error: 'The console cannot reach it. Use starling doctor.' }));
    });
    const lost = replies.map(errorOf).find((error) => error?.startsWith('ERR No reply from'));
    if (lost !== undefined) throw new Error(lost);
    return replies;
  },
  pause: (ms) => new Promise((done) => setTimeout(done, ms)),
};

export function Doctor({ address }: { address: string }): VNode {
  const { again, error, value } = useLoaded(
    async () => ({ ...diagnose(await survey(transport, address)), atMs: Date.now() }),
    [address],
  );
  if (error !== undefined) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="the settings of all nodes" />;
  const { findings, notChecked, now, predictions, summary } = value;
  return (
    <section class="stack" aria-label="Failover check">
      <p>
        At {timeOfDay(value.atMs)}: <b>{now.text}</b>
      </p>
      <p class="fine">
        {summary} {conclusionOf(value)}
      </p>
      <ul class="findings">
        {findings.map(({ fix, level, nodes, rule, text }) => (
          <li key={text + fix} class={level}>
            <b>{listed(nodes)}</b> ({rule}): {text} {fix}
          </li>
        ))}
        {notChecked.map(({ nodes, reason, rules }) => (
          <li key={reason} class="quiet">
            Not checked on {listed(nodes)} ({rules.join(', ') || 'all rules'}): {reason}
          </li>
        ))}
      </ul>
      {Object.entries(eventTitles).map(([event, title]) => (
        <div key={event}>
          <b>{title}</b>
          {predictions
            .filter((one) => one.event === event)
            .map(({ subjects, text }) => (
              <p key={text}>
                <span class="quiet">{listed(subjects, 8)}:</span> {text}
              </p>
            ))}
        </div>
      ))}
    </section>
  );
}
