#!/usr/bin/env node
/** Runs local nodes with fault injection; see `src/api/testkit/program/lab-program.ts`. */
import { runLab } from '../programs/main.ts';

void runLab();
