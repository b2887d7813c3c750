/**
 * The check of the Node.js version, with which every program and entry point begins. Without it,
 * an unsupported version would fail later, with an error that does not name the cause.
 *
 * (1) A file is parsed before any of it runs. The files that contain the check therefore use
 *     conservative syntax, and an ES module must import only long-standing names from `node:*`.
 * (2) A program exits. A library must leave that to the application, so it throws.
 * (3) Bun and Deno report a Node.js version that does not describe them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BuildOptions } from 'esbuild';
import { root } from '../project.ts';

const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const majorMin = Number(/\d+/.exec(engines.node));

/** See (2). Node prints the line of an uncaught `throw`, so that line is short. */
const refusals = {
  program: 'console.error(message);\n  process.exit(1);',
  library:
    "const error = new Error(message);\n  error.stack = 'Error: ' + message;\n  throw error;",
};

type Kind = keyof typeof refusals;

export function nodeCheck(kind: Kind): string {
  const text = `Starling requires Node.js ${majorMin} or later, but this is Node.js `;
  const isNode = '!process.versions.bun && !process.versions.deno';
  return `if (parseInt(process.versions.node) < ${majorMin} && ${isNode}) {
  const message = '${text}' + process.versions.node + '.';
  ${refusals[kind]}
}`;
}

/** Returns the options that put the check at the start of a bundle; see (1). */
export function withNodeCheck(kind: Kind) {
  return {
    target: 'es2023',
    banner: { js: `"use strict";\n${nodeCheck(kind)}` },
  } satisfies BuildOptions;
}
