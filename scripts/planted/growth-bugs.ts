/** Bugs that let an input overflow the stack. See bugs.ts. */
import type { PlantedBug } from './bugs.ts';

const about = 'no input decides the depth of a recursion';
const scripts = '../test/fuzz/growth-of-scripts.test.ts';
const commands = '../test/fuzz/growth-of-commands.test.ts';

export const plantedGrowthBugs: readonly PlantedBug[] = [
  {
    name: 'growth: a Lua pattern recurses for each lazy item',
    about,
    file: 'database/lua/library/pattern.ts',
    text: 'if (suffix === minus) this.#record(lazy, at, end + 1, p);',
    by: `if (suffix === minus) {
      this.#record(lazy, at, end + 1, p);
      return [at].map((each) => this.#advance(each, end + 1))[0];
    }`,
    test: scripts,
  },
  {
    name: 'growth: cjson.decode recurses up to the depth that a script allows',
    about,
    file: 'database/lua/library/json-reader.ts',
    text: 'open = inner; continue;',
    by: `[inner].forEach((each) => {
      while (this.#add(each, this.#read()));
    });`,
    test: scripts,
  },
  {
    name: 'growth: a Lua call takes any number of arguments',
    about,
    file: 'database/lua/linkage.ts',
    text: 'const argumentsMax = 30_000;',
    by: 'const argumentsMax = Infinity;',
    test: scripts,
  },
  {
    name: 'growth: a JSONPath filter has no limit on nesting',
    about,
    file: 'database/types/json/limits.ts',
    text: 'pathNestingMax = 64;',
    by: 'pathNestingMax = Infinity;',
    test: commands,
  },
  {
    name: 'growth: a command passes all its arguments to a function',
    about,
    file: 'database/engine/large-requests/request-builder.ts',
    text: 'for (let i = first; i < end; i++) this.addArgument(args, i);',
    by: `const indexes = Array.of(...Array.from({ length: end - first }, (_, i) => first + i));
      this.addEach(args, indexes);`,
    test: commands,
  },
];
