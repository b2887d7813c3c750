/**
 * Coverage marks, which count how often simulations reach the rare branches of replication. Most
 * branches are recognized by a log line. A nightly run of many seeds must reach all of them.
 * `npm run sim -- --seeds N --marks` prints the counts.
 */

/** Maps the name of each mark to a substring of the log line that identifies it. */
const marks = {
  'first synchronization': 'Full resync requested by replica',
  'partial resync': 'Successful partial resynchronization with master',
  'partial resync under a new id': 'Master replication ID changed to',
  'refused: unknown id': 'Replication ID mismatch',
  'refused: second id left earlier': 'Requested offset for second ID was',
  'refused: backlog too short': 'for lack of backlog',
  'refused: ahead of the primary': 'is greater than the master replication offset',
  'primary without a link': 'Master is currently unable to PSYNC',
  'nothing to go on with': 'Partial resynchronization not possible (no cached master)',
  'joined a snapshot under way': 'Waiting for end of BGSAVE for SYNC',
  'snapshot goes to sockets of others': 'Current BGSAVE has socket target',
  'snapshot waits for a save': "Can't attach the replica to the current BGSAVE",
  'snapshot waits for more replicas': 'Delay next BGSAVE for diskless SYNC',
  'transfer by disk': 'Starting BGSAVE for SYNC with target: disk',
  'transfer by sockets': 'Starting BGSAVE for SYNC with target: replicas sockets',
  'all replicas left a transfer': 'last replica dropped, killing fork child',
  'transfer cut': 'I/O error trying to sync with MASTER: connection lost',
  'handshake cut': 'Master did not respond to command during SYNC handshake',
  'connection refused': 'Error condition on socket for SYNC',
  'received to a file': 'from master to disk',
  'received to the parser': 'to parser',
  'data sets swapped': 'Swapping active DB with loaded DB',
  'half a data set discarded': 'Discarding temporary DB in background',
  'link lost': 'Connection with master lost.',
  'link silent': 'MASTER timeout: no data nor PING received',
  'handshake silent': 'Timeout connecting to the MASTER',
  'transfer silent': 'Timeout receiving bulk data from MASTER',
  'replica silent': 'Disconnecting timedout replica (streaming sync)',
  'backlog given up': 'Replication backlog freed',
  'primary ends with its replicas behind': 'Lagging replica',
};

/** Marks without a log line, which the simulation counts directly. */
const seenMarks = [
  'transfer cut in its last bytes',
  'promotion',
  'failover',
  'went on after a restart',
  'blocked client sent away',
];

const table = Object.entries(marks);

export const markNames = [...Object.keys(marks), ...seenMarks];

/** Returns the names of the marks that a log line reaches. */
export function marksOf(line: string): string[] {
  return table.filter(([, piece]) => line.includes(piece)).map(([name]) => name);
}
