/** Lua: scripts with keys, and functions of one library. */
import type { Family } from './family.ts';

export const scriptFamily: Family = {
  family: 'scripts',
  weight: 2,
  commands: [
    '(EVAL|EVAL_RO) <script> 1 <key> [<values>]',
    '(EVAL|EVAL_RO) <script> (0|2|-1|x) [<key>]',
    '(EVALSHA|EVALSHA_RO) <script-digest> 1 <key> [<value>]',
    'SCRIPT LOAD <script>',
    'SCRIPT SHOW <script-digest>',
    'SCRIPT EXISTS {<script-digest>}',
    'SCRIPT FLUSH [(SYNC|ASYNC|x)]',
    'SCRIPT KILL',
    ['SCRIPT HELP', 'shape'],
    'SCRIPT (x|<value>)',
    'FUNCTION LOAD [REPLACE] <library>',
    '(FCALL|FCALL_RO) (reads|writes|x) (0|1) <key> [<value>]',
    // Functions are listed in hash table order, which differs between servers.
    ['FUNCTION LIST [LIBRARYNAME (mine|x)] [WITHCODE]', 'shape'],
    'FUNCTION DELETE (mine|x)',
    'FUNCTION FLUSH [(SYNC|ASYNC|x)]',
    ['FUNCTION DUMP', 'shape'],
    'FUNCTION RESTORE <value> [(FLUSH|APPEND|REPLACE|x)]',
    ['FUNCTION STATS', 'shape'],
    'FUNCTION KILL',
    ['FUNCTION HELP', 'shape'],
    'FUNCTION (x|<value>)',
  ],
};
