#!/usr/bin/env node
/** The backup tool; see `src/tools/backup/main.ts`. */
import { runBackup } from '../programs/main.ts';

void runBackup();
