/** Formats the trace of a simulation run, with one line per event and one column per server. */
import type { Scenario } from './scenario.ts';
import type { Trace } from './stage.ts';

const columnWidth = 32;

/** Passes each line to `print`. Events that concern no server go in the first column. */
export function columnTrace(print: (line: string) => void): Trace {
  return (atUs, column, text) => {
    const seconds = (atUs / 1e6).toFixed(4).padStart(9);
    const indent = ' '.repeat(Math.max(0, column) * columnWidth);
    print(`${seconds} ${indent}${text}`);
  };
}

export function describe(scenario: Scenario): string[] {
  const { callers, profile, seed, servers, steps, troubleMs } = scenario;
  return [
    `seed ${seed}, profile ${profile}: ${servers.length} servers, ${callers.length} clients, ` +
      `${steps.length} steps in ${troubleMs / 1000} s`,
    ...servers.map(({ args, follows, skewMs }, i) => {
      const role = follows < 0 ? 'primary' : `follows s${follows + 1}`;
      return `  s${i + 1} ${role}, clock ${skewMs} ms: ${args.join(' ')}`;
    }),
    ...steps.map((step) => `  ${JSON.stringify(step)}`),
  ];
}
