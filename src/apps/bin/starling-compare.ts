#!/usr/bin/env node
/** `starling compare`; see `src/tools/compare/main.ts`. */
import { runInspection } from '../programs/main.ts';

void runInspection('compare');
