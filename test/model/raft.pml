/*
 * A model of Raft mode for the Spin model checker. It follows src/topologies/raft/core, leader.ts, applier.ts
 * and members.ts. raft.test.ts sets the bounds of each search.
 *
 * A search starts with a formed group, in which server 0 leads term 1, and checks that:
 *
 *   oneLeader     a term has at most one leader
 *   isComplete    a new leader has every entry that an earlier term committed
 *   isSame        no two servers commit different entries at one index
 *   isCurrent     a read shows every write that was acknowledged or read before it began
 *   isCommitted   a read shows only committed writes
 *
 * Simplifications:
 *
 * (1) There is no time, so a server may campaign or resign at any step. Pre-votes, check-quorum and
 *     handovers only narrow that choice.
 * (2) A request and its reply are one step, which may happen late or never. The sender acts on the
 *     replies in a later step, so they may be out of date by then.
 * (3) A follower fsyncs an entry when it receives it. A leader may send an entry before its fsync.
 * (4) Every server that is not a voter is a learner. There are no snapshots.
 * (5) An unverified server may have any prefix of its log, and the term of that prefix. This covers
 *     one that has lost its log files. A loss that goes unnoticed is outside the model.
 */
#define N 4       /* servers */
#define LOG 6     /* entries */
#define NOBODY N

/* The safety rules. `without` names one that a search leaves out. */
#define ONE_VOTE 1
#define SAVED_VOTE 2
#define RECENT_LOG 3
#define OWN_TERM 4
#define OWN_FSYNC 5
#define HOLD_WRITES 6
#define HOLD_READS 7
#define READ_ROUND 8
#define NEW_ROUND 9
#define SERVE_ESTABLISHED 10
#define ROLL_BACK_REPLACED 11
#define ROLL_BACK_UNLOGGED 12
#define ONE_CHANGE 13
#define CHANGE_ESTABLISHED 14
#define NEW_ID 15
#define STANDING 16
#define VERIFYING_ENTRY 17
#define THREE_VOTERS 18
#define RULE(rule) (without != rule)

/*
 * The bounds come from the environment, so that one compiled verifier runs all searches. Sets of
 * servers and sets of writes are bit masks.
 */
hidden byte without, servers, founders, candidates, changeable, faulty;
byte elections, writes, reads, changes, crashes, losses, lapses, damages;   /* how many remain */

c_decl {
  \#define BOUND(name) (getenv(name) ? atoi(getenv(name)) : 0)
}

mtype = { follower, candidate, leader, gone, sound, unverified, damaged };

/* An entry is empty, or has a write, or has a new set of voters. */
typedef Entry { unsigned term : 3; unsigned write : 2; unsigned voters : 4 };

typedef Server {
  mtype role, standing;
  byte term, votedFor;
  Entry log[LOG + 1];      /* log[0] stands for the founder's snapshot */
  byte last, durable, commit;
  byte voters, votersIndex;   /* the latest membership in the log */
  byte data;               /* the writes in the data set */
  /* A candidate's and a leader's view of the others. */
  byte agreeing;           /* who has voted for it, or has acknowledged its read round */
  byte unsound, broken;    /* who said that it is not sound, and who that it is damaged */
  /* A leader's state. */
  byte first, unlogged, held;
  byte restarted;          /* whose connection has closed without the leader noticing yet */
  byte stored[N], verifying[N]
};
Server s[N];

/* The read in progress. */
byte reader = NOBODY, readValue, readIndex, readAfter;

/* History, which only the assertions use. */
byte ledTerms, revealed, chosenLast, chosenTerm[LOG + 1], chosenIn[LOG + 1], chosenWrites;

hidden byte k, m, found, isVerified;
hidden byte oneLeader, isComplete, isSame, isCurrent, isCommitted;

#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define LAST_TERM(i) s[i].log[s[i].last].term
#define IS_UP(i) (HAS(servers, i) && s[i].role != gone)
#define HAS_ROOM(i) (s[i].last < LOG)
#define IS_ESTABLISHED(i) (s[i].commit >= s[i].first)
#define IS_SERVING(i) (s[i].role == leader && (IS_ESTABLISHED(i) || !RULE(SERVE_ESTABLISHED)))

/* `isQuorum` in core/membership.ts. */
#define MAJORITY(i) (COUNT(s[i].voters) / 2 + 1)
#define IS_QUORUM(i, set) \
  (COUNT((set) & s[i].voters & ~s[i].unsound) >= MAJORITY(i) || \
   ((set) & s[i].voters) == s[i].voters && COUNT(s[i].voters & s[i].broken) < MAJORITY(i) && \
   (COUNT(s[i].voters) >= 3 || (s[i].voters & ~s[i].unsound) == 0 || !RULE(THREE_VOTERS)))

inline noteStanding(at, from) {
  s[at].unsound = s[at].unsound & ~BIT(from) | (s[from].standing != sound) << from;
  s[at].broken = s[at].broken & ~BIT(from) | (s[from].standing == damaged) << from
}

/* ---- The log and the data set */

inline append(i, entryTerm, entryWrite, entryVoters) {
  s[i].last++;
  s[i].log[s[i].last].term = entryTerm;
  s[i].log[s[i].last].write = entryWrite;
  s[i].log[s[i].last].voters = entryVoters;
  if :: entryVoters != 0 -> s[i].voters = entryVoters; s[i].votersIndex = s[i].last :: else fi;
  /* A late fsync makes a difference only if a crash follows. */
  if :: crashes == 0 -> s[i].durable = s[i].last :: else fi
}

/* Keeps `count` entries, and leaves the writes of the others in `found`. */
inline truncate(i, count) {
  found = 0;
  do
  :: s[i].last > count ->
    found = found | s[i].log[s[i].last].write;
    s[i].log[s[i].last].term = 0;
    s[i].log[s[i].last].write = 0;
    s[i].log[s[i].last].voters = 0;
    s[i].last--
  :: else -> break
  od;
  s[i].durable = MIN(s[i].durable, s[i].last);
  s[i].votersIndex = s[i].last;
  do :: s[i].log[s[i].votersIndex].voters == 0 -> s[i].votersIndex-- :: else -> break od;
  s[i].voters = s[i].log[s[i].votersIndex].voters
}

inline commitUpTo(i, index) {
  do
  :: s[i].commit < index ->
    s[i].commit++;
    s[i].data = s[i].data | s[i].log[s[i].commit].write;
    if
    :: s[i].commit > chosenLast ->
      chosenLast++;
      chosenTerm[chosenLast] = s[i].log[chosenLast].term;
      chosenIn[chosenLast] = s[i].term;
      chosenWrites = chosenWrites | s[i].log[chosenLast].write
    :: else
    fi;
    isSame = chosenTerm[s[i].commit] == s[i].log[s[i].commit].term;
    assert(isSame)
  :: else -> break
  od
}

inline rollBack(i) {
  s[i].data = 0;
  for (m : 1 .. s[i].commit) { s[i].data = s[i].data | s[i].log[m].write }
}

/* ---- Elections */

inline endRead() {
  s[reader].agreeing = 0;
  reader = NOBODY; readValue = 0; readIndex = 0; readAfter = 0
}

inline becomeFollower(i) {
  if :: s[i].unlogged != 0 && RULE(ROLL_BACK_UNLOGGED) -> rollBack(i) :: else fi;
  if :: reader == i -> endRead() :: else fi;
  s[i].role = follower;
  s[i].agreeing = 0; s[i].unsound = 0; s[i].broken = 0;
  s[i].first = 0; s[i].unlogged = 0; s[i].held = 0; s[i].restarted = 0;
  for (m : 0 .. N - 1) { s[i].stored[m] = 0; s[i].verifying[m] = 0 }
}

inline adoptTerm(i, newTerm) {
  if
  :: newTerm > s[i].term -> s[i].term = newTerm; s[i].votedFor = NOBODY; becomeFollower(i)
  :: else
  fi
}

/* The code also lets a removed server campaign, until it knows that its removal is committed. */
#define MAY_CAMPAIGN(i) \
  (elections > 0 && HAS(candidates, i) && IS_UP(i) && s[i].standing != damaged && \
   HAS_ROOM(i) && (HAS(s[i].voters, i) || s[i].votersIndex > s[i].commit))

inline campaign(i) {
  elections--;
  becomeFollower(i);
  s[i].term++;
  s[i].role = candidate;
  s[i].votedFor = i;
  s[i].agreeing = BIT(i);
  noteStanding(i, i)
}

#define IS_AS_RECENT(i, j) \
  (LAST_TERM(i) > LAST_TERM(j) || LAST_TERM(i) == LAST_TERM(j) && s[i].last >= s[j].last)
#define MAY_VOTE(i, j) \
  (s[i].role == candidate && IS_UP(j) && HAS(s[i].voters & ~s[i].agreeing, j) && \
   (s[j].term < s[i].term || \
    s[j].term == s[i].term && (s[j].votedFor == NOBODY || !RULE(ONE_VOTE))) && \
   (IS_AS_RECENT(i, j) || !RULE(RECENT_LOG)))

inline vote(i, j) {
  adoptTerm(j, s[i].term);
  s[j].votedFor = i;
  s[i].agreeing = s[i].agreeing | BIT(j);
  noteStanding(i, j)
}

inline becomeLeader(i) {
  oneLeader = !HAS(ledTerms, s[i].term);
  assert(oneLeader);
  ledTerms = ledTerms | BIT(s[i].term);
  for (k : 1 .. chosenLast) {
    isComplete = chosenIn[k] > s[i].term || s[i].log[k].term == chosenTerm[k];
    assert(isComplete)
  }
  becomeFollower(i);
  noteStanding(i, i);
  s[i].role = leader;
  append(i, s[i].term, 0, 0);
  s[i].first = s[i].last
}

/* ---- Replication */

#define MAY_SEND(i, j) (s[i].role == leader && i != j && IS_UP(j) && s[j].term <= s[i].term)

/* Sends the next entry that the follower lacks, or a heartbeat if `count` is 0. */
inline replicate(i, j, count) {
  if
  :: HAS(s[i].restarted, j) ->
    s[i].restarted = s[i].restarted & ~BIT(j);
    s[i].agreeing = s[i].agreeing & ~BIT(j);
    s[i].stored[j] = 0;
    s[i].verifying[j] = 0
  :: else
  fi;
  if
  :: RULE(VERIFYING_ENTRY) ->
    isVerified = s[i].verifying[j] > 0 && MIN(s[i].commit, s[i].stored[j]) >= s[i].verifying[j]
  :: else -> isVerified = IS_ESTABLISHED(i) && s[i].stored[j] >= s[i].commit
  fi;

  /* The follower. */
  adoptTerm(j, s[i].term);
  becomeFollower(j);
  k = MIN(s[i].last, s[j].last);
  do :: s[i].log[k].term != s[j].log[k].term -> k-- :: else -> break od;
  if
  :: count > 0 && k < s[i].last ->
    isSame = k >= s[j].commit;
    assert(isSame);
    truncate(j, k);
    if :: (found & s[j].data) != 0 && RULE(ROLL_BACK_REPLACED) -> rollBack(j) :: else fi;
    k++;
    append(j, s[i].log[k].term, s[i].log[k].write, s[i].log[k].voters)
  :: else
  fi;
  s[j].durable = s[j].last;
  m = MIN(s[i].commit, k);
  commitUpTo(j, m);
  if :: isVerified && s[j].standing != sound -> s[j].standing = sound; s[j].votedFor = i :: else fi;

  /* The leader. Earlier terms' entries are not counted, so their acknowledgements are not kept. */
  if :: k >= s[i].first || !RULE(OWN_TERM) -> s[i].stored[j] = k :: else fi;
  noteStanding(i, j);
  if :: reader == i || !RULE(NEW_ROUND) -> s[i].agreeing = s[i].agreeing | BIT(j) :: else fi;
  if
  :: s[j].standing == sound -> s[i].verifying[j] = 0
  :: s[j].standing != sound && s[i].verifying[j] == 0 && HAS_ROOM(i) ->
    append(i, s[i].term, 0, 0);
    s[i].verifying[j] = s[i].last
  :: else
  fi
}

#define NEXT(i) (s[i].commit < s[i].first && RULE(OWN_TERM) -> s[i].first : s[i].commit + 1)
#define STORED(i, j) ((s[i].stored[j] >= NEXT(i)) << j)
#define STORING(i) \
  (STORED(i, 0) | STORED(i, 1) | STORED(i, 2) | STORED(i, 3) | \
   (s[i].durable >= NEXT(i) || !RULE(OWN_FSYNC)) << i)
#define MAY_COMMIT(i) (s[i].role == leader && s[i].commit < s[i].last && IS_QUORUM(i, STORING(i)))

inline advance(i) {
  k = NEXT(i);
  commitUpTo(i, k);
  revealed = revealed | s[i].held & s[i].log[k].write;
  s[i].held = s[i].held & ~s[i].log[k].write;
  if :: IS_ESTABLISHED(i) -> s[i].standing = sound; noteStanding(i, i) :: else fi
}

/* ---- Clients. The leader runs a command first, and holds its reply. */

inline execute(i) {
  writes--;
  s[i].unlogged = BIT(writes);
  s[i].data = s[i].data | BIT(writes);
  if
  :: RULE(HOLD_WRITES) -> s[i].held = s[i].held | BIT(writes)
  :: else -> revealed = revealed | BIT(writes)
  fi
}

inline logChanges(i) {
  append(i, s[i].term, s[i].unlogged, 0);
  s[i].unlogged = 0
}

inline read(i) {
  reads--;
  reader = i;
  readValue = s[i].data;
  readAfter = revealed;
  for (k : 1 .. s[i].last) {
    if :: (s[i].log[k].write & s[i].data) != 0 -> readIndex = k :: else fi
  }
  skip
}

#define MAY_RELEASE(i) \
  (reader == i && (s[i].commit >= readIndex || !RULE(HOLD_READS)) && \
   (IS_QUORUM(i, s[i].agreeing | BIT(i)) || !RULE(READ_ROUND)))

inline release() {
  isCurrent = (readAfter & ~readValue) == 0;
  assert(isCurrent);
  isCommitted = (readValue & ~chosenWrites) == 0;
  assert(isCommitted);
  revealed = revealed | readValue;
  endRead()
}

/* ---- Membership: removes a voter, or promotes a learner that has said that it is sound. */

#define MAY_CHANGE(i, j) \
  (changes > 0 && HAS(changeable, j) && s[i].role == leader && HAS_ROOM(i) && \
   s[i].voters != BIT(j) && (HAS(s[i].voters, j) || IS_UP(j) && !HAS(s[i].unsound, j)) && \
   (s[i].votersIndex <= s[i].commit || !RULE(ONE_CHANGE)) && \
   (IS_ESTABLISHED(i) || !RULE(CHANGE_ESTABLISHED)))

inline change(i, j) {
  changes--;
  k = s[i].voters ^ BIT(j);
  append(i, s[i].term, 0, k)
}

/* ---- Faults */

inline restart(i, count) {
  becomeFollower(i);
  truncate(i, count);
  s[i].commit = 0;
  s[i].data = 0;
  for (m : 0 .. N - 1) {
    if :: s[m].role == leader -> s[m].restarted = s[m].restarted | BIT(i) :: else fi
  }
  skip
}

inline crash(i) {
  crashes--;
  restart(i, s[i].durable);
  if :: !RULE(SAVED_VOTE) -> s[i].votedFor = NOBODY :: else fi
}

inline forget(i, count) {
  restart(i, count);
  s[i].term = LAST_TERM(i);
  s[i].votedFor = NOBODY
}

/* The server returns with a new ID, so it is one of the learners. */
inline loseDisk(i) {
  losses--;
  forget(i, 0);
  if :: RULE(NEW_ID) -> s[i].role = gone :: else fi
}

inline loseFiles(i, count) {
  lapses--;
  forget(i, count);
  if :: RULE(STANDING) -> s[i].standing = unverified :: else fi
}

inline damageLog(i, count) {
  damages--;
  restart(i, count);
  if :: RULE(STANDING) -> s[i].standing = damaged :: else fi
}

/* ---- The steps */

#define MAY_FAIL(i) (HAS(faulty, i) && IS_UP(i))

#define STEPS_WITH(j) \
  :: d_step { MAY_VOTE(i, j) -> vote(i, j) } \
  :: d_step { IS_UP(i) && IS_UP(j) && s[j].term > s[i].term -> adoptTerm(i, s[j].term) } \
  :: d_step { MAY_SEND(i, j) && s[i].stored[j] < s[i].last -> replicate(i, j, 1) } \
  :: d_step { MAY_SEND(i, j) -> replicate(i, j, 0) } \
  :: d_step { MAY_CHANGE(i, j) -> change(i, j) } \
  :: d_step { lapses > 0 && MAY_FAIL(i) && j <= s[i].last -> loseFiles(i, j) } \
  :: d_step { damages > 0 && MAY_FAIL(i) && j < s[i].last -> damageLog(i, j) }

proctype server(byte i) {
  do
  :: d_step { MAY_CAMPAIGN(i) -> campaign(i) }
  :: d_step { s[i].role == candidate && IS_QUORUM(i, s[i].agreeing) -> becomeLeader(i) }
  :: d_step { s[i].durable < s[i].last -> s[i].durable = s[i].last }
  :: d_step { MAY_COMMIT(i) -> advance(i) }
  :: d_step { writes > 0 && IS_SERVING(i) && s[i].unlogged == 0 -> execute(i) }
  :: d_step { s[i].unlogged != 0 && HAS_ROOM(i) -> logChanges(i) }
  :: d_step { reads > 0 && reader == NOBODY && IS_SERVING(i) && s[i].unlogged == 0 -> read(i) }
  :: d_step { MAY_RELEASE(i) -> release() }
  :: d_step { crashes > 0 && MAY_FAIL(i) -> crash(i) }
  :: d_step { losses > 0 && MAY_FAIL(i) -> loseDisk(i) }
  STEPS_WITH(0)
  STEPS_WITH(1)
  STEPS_WITH(2)
  STEPS_WITH(3)
  od
}

init {
  atomic {
    c_code {
      without = BOUND("without"); servers = BOUND("servers"); founders = BOUND("founders");
      candidates = BOUND("candidates"); changeable = BOUND("changeable"); faulty = BOUND("faulty");
      now.elections = BOUND("elections"); now.writes = BOUND("writes"); now.reads = BOUND("reads");
      now.changes = BOUND("changes"); now.crashes = BOUND("crashes"); now.losses = BOUND("losses");
      now.lapses = BOUND("lapses"); now.damages = BOUND("damages");
    };
    for (k : 0 .. N - 1) {
      s[k].role = follower;
      s[k].standing = sound;
      s[k].term = 1;
      s[k].log[0].term = 1;
      s[k].log[0].voters = founders;
      s[k].voters = founders;
      if :: HAS(servers, k) -> run server(k) :: else fi
    }
    s[0].role = leader;
    ledTerms = BIT(1)
  }
}
