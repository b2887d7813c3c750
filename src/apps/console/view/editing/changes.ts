/** Connects the dialogs of a key to `applyChange`. */

import { useRef } from 'preact/hooks';
import type { Reply } from '../../../../common/replies/reply.ts';
import { applyChange, type EditedKey } from '../../model/apply-change.ts';
import type { Change } from '../../model/edits.ts';
import { run, withOutcome } from '../api.ts';
import type { OpenKey } from '../key.tsx';
import { useMay } from '../may.ts';

export interface Editing {
  /** Applies the edit, or throws. Returns the reply to its last command. */
  readonly make: (change: Change) => Promise<Reply>;
  /** Call it when the dialog closes. A reload before that could discard what the user typed. */
  readonly finish: () => void;
}

export function useEditing(keyed: OpenKey): Editing {
  const { deadlineMs, name, shown, target, type } = keyed;
  const mayScript = useMay()('eval');
  const wasTried = useRef(false);
  return {
    make({ bases = [], ...change }) {
      wasTried.current = true;
      // After the shown TTL, only the value tells a renewed key from another of the same name.
      const identity = Date.now() > deadlineMs ? shown.value : [];
      const key: EditedKey = {
        ...{ mayScript, name, type },
        run: (commands, stringBytes) => run(commands, { ...target, stringBytes }),
      };
      // The dialog may be closed before the reply arrives.
      return applyChange(key, { ...change, bases: [...new Set([...bases, ...identity])] })
        .catch((reason: unknown) => Promise.reject(withOutcome(reason)))
        .finally(() => wasTried.current || keyed.changed());
    },
    finish() {
      if (wasTried.current) keyed.changed();
      wasTried.current = false;
    },
  };
}
