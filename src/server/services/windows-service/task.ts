/** The XML definition of the scheduled task that is used if a service cannot be installed. */
import { unicodeText } from '../../../common/base/byte-text.ts';
import { commandLine } from './command-line.ts';

export interface Task {
  readonly description: string;
  /** The program and its arguments. */
  readonly words: readonly string[];
  /** The working directory. */
  readonly directory: string;
}

/**
 * The SID of NETWORK SERVICE, an unprivileged account without a password. The Windows versions of
 * Redis use the same account.
 */
export const accountId = 'S-1-5-20';

/**
 * Returns the XML for a task that starts at boot, before any user signs in. The XML overrides the
 * default settings. With the defaults, the task would run at below-normal priority, and Windows
 * would stop it after three days or when the machine switches to battery power.
 */
export function taskText({ description, directory, words }: Task): string {
  const [program, ...args] = words;
  return `<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <RegistrationInfo>
    <Description>${escaped(description)}</Description>
  </RegistrationInfo>
  <Triggers>
    <BootTrigger />
  </Triggers>
  <Principals>
    <Principal id="Author">
      <UserId>${accountId}</UserId>
      <RunLevel>LeastPrivilege</RunLevel>
    </Principal>
  </Principals>
  <Settings>
    <MultipleInstancesPolicy>IgnoreNew</MultipleInstancesPolicy>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <Priority>5</Priority>
    <RestartOnFailure>
      <Interval>PT1M</Interval>
      <Count>999</Count>
    </RestartOnFailure>
  </Settings>
  <Actions Context="Author">
    <Exec>
      <Command>${escaped(program)}</Command>
      <Arguments>${escaped(commandLine(args))}</Arguments>
      <WorkingDirectory>${escaped(directory)}</WorkingDirectory>
    </Exec>
  </Actions>
</Task>
`;
}

/**
 * Encodes the text as UTF-16LE with a byte order mark. Each character of the result stands for one
 * byte.
 */
export function utf16File(text: string): string {
  let bytes = '\xff\xfe';
  const unicode = unicodeText(text);
  for (let i = 0; i < unicode.length; i++) {
    const code = unicode.charCodeAt(i);
    bytes += String.fromCharCode(code & 0xff, code >> 8);
  }
  return bytes;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
