/**
 * Returns to the browser's event loop without a timer. Browsers delay nested timers by 4 ms, and
 * those of a hidden page by a second or more, but they deliver messages at once.
 */

const waiting: (() => void)[] = [];
let channel: InstanceType<typeof MessageChannel> | undefined;

/** Runs `run` in a task of its own. Callbacks run in the order of the calls. */
export function nextTask(run: () => void): void {
  if (channel === undefined) {
    channel = new MessageChannel();
    Object.assign(channel.port1, { onmessage: runFirst });
  }
  waiting.push(run);
  channel.port2.postMessage(0);
}

function runFirst(): void {
  try {
    waiting.shift()?.();
  } finally {
    // An open port would keep Node.js alive, where test runners evaluate a page's code.
    if (waiting.length === 0) {
      channel?.port1.close();
      channel = undefined;
    }
  }
}

export function yieldToBrowser(): Promise<void> {
  return new Promise((resolve) => nextTask(resolve));
}
