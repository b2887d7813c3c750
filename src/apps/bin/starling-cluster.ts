#!/usr/bin/env node
/** Runs a local cluster; see `src/apps/programs/cluster-program.ts`. */
import { runCluster } from '../programs/main.ts';

void runCluster();
