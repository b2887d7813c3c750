/** ACL commands. They change only the user `tester`, and no client logs in as that user. */
import type { Family } from './family.ts';

const rule =
  '(on|off|nopass|resetpass|reset|allkeys|resetkeys|allchannels|resetchannels|+@all|-@all|+@read|' +
  '-@write|+get|-set|+config|-config|get|+select|0|~a*|%R~b*|%W~c|%x~d|&ch*|clearselectors|x)';
const databases = '(alldbs|resetdbs|db=1|db=0,2|db=|db=1,|db=x|db=-1|db=99999999999)';

export const aclFamily: Family = {
  family: 'acl',
  weight: 1,
  commands: [
    'ACL WHOAMI',
    'ACL USERS',
    'ACL LIST',
    `ACL SETUSER tester {${rule}}`,
    'ACL GETUSER (tester|default|nobody)',
    'ACL DELUSER tester',
    'ACL DRYRUN tester (GET|SET|MGET|PUBLISH|x) <keys>',
    `ACL SETUSER tester {${databases}} +@all ~*`,
    'ACL DRYRUN tester (GET a|SELECT 1|MOVE a 2|COPY a b DB 1|FLUSHALL|SWAPDB 0 2|PING|DBSIZE)',
    ['ACL CAT [(read|set|x)]', 'shape'],
    ['ACL GENPASS [(1|5|256|4096)]', 'shape'],
    'ACL GENPASS (0|-1|4097|x)',
    'ACL LOG RESET',
    'ACL LOG (0|x)',
    'ACL (LOAD|SAVE)',
    ['ACL HELP', 'shape'],
    'ACL (x|<value>)',
  ],
};
