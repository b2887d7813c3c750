#!/usr/bin/env node
/** `starling doctor`; see `src/tools/doctor/main.ts`. */
import { runInspection } from '../programs/main.ts';

void runInspection('doctor');
