/*
 * A model of the rule in src/topologies/replication/restart/rollback.ts, for the Spin model checker. Three servers
 * write, replicate, save, fail over, and restart from their own file, from none, or from a file
 * that an operator has put there or chosen with SHUTDOWN NOSAVE. The Sentinels can lose and regain
 * their quorum. rollback.test.ts sets the bounds of each search.
 *
 * The rule sees only replication IDs and offsets. The assertions see the set of writes in each
 * data set:
 *
 *   isLossless    a replica that claims a rollback has every write that the primary loaded
 *   isNeeded      it also has a write that the primary lacks
 *   isRestored    a primary that was restored is not displaced
 *   isLasting     after a later crash, only a replica that has followed the restore can claim a
 *                 rollback
 *   isTimely      a displaced primary has acknowledged no write since the replicas reconnected
 *   isProtected   a replica that was in sync when its primary stopped syncs only if that loses
 *                 nothing, or after a restore, or if it or the quorum returns late. With
 *                 `replica-on-rollback refuse`, only the first applies
 *   isAvailable   a replica makes its primary refuse writes only if there is a quorum
 *
 * Simplifications:
 *
 * (1) Sentinel and Cluster are one step that names the primary. Their elections are tested in the
 *     simulator. A former primary takes no writes.
 * (2) A replica catches up in one step. Time is one step too: the period for reconnecting ends.
 * (3) Every file records its position, and no replication ID is forgotten.
 * (4) A restarted primary does not hold its first writes, as if it had lost its directory.
 * (5) No write deletes data, and there are no chains. Both are tested in the simulator.
 */
#define SERVERS 3
#define IDS 6

#define NOTHING 0
#define OWN 1
#define OTHER 2
#define SUPERSEDED 3

/* The safety rules. `without` names one that a search leaves out. */
#define PREFIX_ID 1
#define PREFIX_WRITE 2
#define COUNT_WRITES 3
#define OWN_FILES 4
#define REFUSE_WRITES 5
#define RECONNECT_PERIOD 6
#define LOADED_NOTHING 7
#define ONLY_STARTUP_DATA 8
#define OUTLIVE_FAILOVER 9
#define QUORUM 10
#define SECOND_RESTART 11
#define REFUSE_IN_DOUBT 12
#define END_OF_RESTORE 13
#define RULE(rule) (without != rule)

/* The bounds come from the environment, so that one compiled verifier runs all searches. */
hidden byte without, refuses;
byte writes, pings, saves, restarts, failovers, outages;   /* how many remain */

c_decl {
  \#define BOUND(name) (getenv(name) ? atoi(getenv(name)) : 0)
}

/* Offsets count from 1, and `ends` is 0 for a stream that the data does not descend from. */
typedef Data { byte id; byte ends[IDS]; byte lastWrite; byte set }

Data memory[SERVERS], disk[SERVERS], loaded, blank;
byte primary, nextId, source = SUPERSEDED;
bool hasClaim[SERVERS], isLive[SERVERS], wasInSync[SERVERS];
/* A replica that waits for a failover also asks for it if there is a quorum. */
bit waits[SERVERS], asks[SERVERS];
/* The primary's file counts as restored, and the replica has not synced since that restore. */
bool hasRestoredFile, missedRestore[SERVERS];
bool hasQuorum = true;
bool isLate, hasNewWrites, hasLateWrites;
hidden byte i, shared, reach, isRolledBack, isLossless, isNeeded, isRestored, isTimely, isProtected;
hidden byte isSuspect, isAvailable, isLasting;

#define OFFSET(data) data.ends[data.id]
#define MIN(a, b) (a < b -> a : b)
#define P memory[primary]
#define ASKED (asks[0] || asks[1] || asks[2])

inline copy(to, from) {
  to.id = from.id; to.lastWrite = from.lastWrite; to.set = from.set;
  for (i : 0 .. IDS - 1) { to.ends[i] = from.ends[i] }
  skip
}

inline newStream(origin) {
  nextId++;
  P.ends[nextId] = (OFFSET(P) > 0 -> OFFSET(P) : 1);
  P.id = nextId;
  source = origin; isLate = false; hasNewWrites = false; hasLateWrites = false;
  for (i : 0 .. SERVERS - 1) { asks[i] = false }
  skip
}

inline promote(s) {
  primary = s; hasRestoredFile = false;
  copy(loaded, blank);
  for (i : 0 .. SERVERS - 1) {
    wasInSync[i] = false; waits[i] = false; missedRestore[i] = false;
    hasClaim[i] = hasClaim[i] && RULE(OUTLIVE_FAILOVER)
  }
  newStream((RULE(ONLY_STARTUP_DATA) -> SUPERSEDED : NOTHING))
}

inline restart(s, origin) {
  restarts--;
  if
  :: s == primary ->
    for (i : 0 .. SERVERS - 1) {
      missedRestore[i] = origin == OTHER || (origin == OWN && missedRestore[i]);
      wasInSync[i] = (wasInSync[i] && waits[i]) ||
        (i != s && isLive[i] && memory[i].set == P.set &&
          (refuses || OFFSET(disk[s]) == 0 || memory[i].ends[disk[s].id] > 0))
    }
    copy(P, disk[s]); copy(loaded, disk[s]);
    hasRestoredFile = origin == OTHER;
    newStream(origin)
  :: else -> copy(memory[s], disk[s]); waits[s] = false; asks[s] = false; wasInSync[s] = false
  fi;
  hasClaim[s] = OFFSET(disk[s]) > 0; isLive[s] = false
}

/* judgeRestart */
inline judge(R) {
  shared = 0;
  for (i : 0 .. IDS - 1) {
    reach = MIN(R.ends[i], P.ends[i]);
    shared = (reach > shared -> reach : shared)
  }
  isSuspect = source != SUPERSEDED && R.id != P.id && R.lastWrite > shared;
  reach = (R.ends[loaded.id] == 0 && !RULE(PREFIX_ID) -> 255 : R.ends[loaded.id]);
  if
  :: source == SUPERSEDED || R.id == P.id -> isRolledBack = false
  :: source == NOTHING && R.id != P.id ->
    isRolledBack = RULE(LOADED_NOTHING) && shared == 0 && R.set != 0
  :: else ->
    isRolledBack = reach > 0 && (loaded.lastWrite <= reach || !RULE(PREFIX_WRITE)) &&
      (RULE(COUNT_WRITES) -> R.lastWrite : OFFSET(R)) > shared
  fi
}

/* The restored file now counts as saved at the start of the primary's run. */
inline endRestore() {
  if
  :: hasRestoredFile && RULE(END_OF_RESTORE) ->
    disk[primary].lastWrite = OFFSET(loaded); disk[primary].ends[P.id] = OFFSET(loaded);
    disk[primary].id = P.id
  :: else
  fi;
  hasRestoredFile = false
}

inline handshake(s) {
  judge(memory[s]);
  isRolledBack = isRolledBack && hasClaim[s];
  isLossless = !isRolledBack || ((hasNewWrites -> loaded.set : P.set) & ~memory[s].set) == 0;
  isNeeded = !isRolledBack || (memory[s].set & ~P.set) != 0;
  isLasting = !isRolledBack || source != OWN || !missedRestore[s];
  assert(isLossless); assert(isNeeded); assert(isLasting);
  isSuspect = isSuspect && hasClaim[s];
  isRolledBack = isRolledBack || (isSuspect && waits[s] && RULE(SECOND_RESTART));
  if
  /* mayDisplace */
  :: isRolledBack && (source != OTHER || !RULE(OWN_FILES)) && (hasQuorum || !isLate) &&
      (!hasNewWrites || waits[s] || (isLive[s] && (!isLate || !RULE(RECONNECT_PERIOD)))) ->
    waits[s] = true; asks[s] = hasQuorum || !RULE(QUORUM);
    isAvailable = hasQuorum || !asks[s];
    assert(isAvailable)
  :: else ->
    waits[s] = false; asks[s] = false;
    if
    :: ASKED || (refuses && (RULE(REFUSE_IN_DOUBT) -> isSuspect : isRolledBack))
    :: else ->
      isProtected = !wasInSync[s] || (memory[s].set & ~P.set) == 0 ||
        (!refuses && (source == OTHER || isLate));
      assert(isProtected);
      /* A full sync replaces the file too. */
      if
      :: shared < OFFSET(memory[s]) -> copy(disk[s], P)
      :: else
      fi;
      copy(memory[s], P);
      endRestore();
      wasInSync[s] = false; missedRestore[s] = false;
      hasClaim[s] = true; isLive[s] = true; hasClaim[primary] = true; isLive[primary] = true
    fi
  fi
}

proctype Server(byte s) {
  do
  :: d_step { s == primary && writes > 0 && (!ASKED || !RULE(REFUSE_WRITES)) ->
      writes--; OFFSET(P)++; P.lastWrite = OFFSET(P); P.set = P.set | (1 << writes);
      hasNewWrites = true; hasLateWrites = isLate || ASKED }
  :: d_step { s == primary && pings > 0 -> pings--; OFFSET(P)++ }
  :: d_step { s == primary && source != SUPERSEDED ->
      for (i : 0 .. SERVERS - 1) { waits[i] = asks[i] }
      isLate = true }
  :: d_step { s == primary && hasQuorum && outages > 0 -> outages--; hasQuorum = false }
  :: d_step { s == primary && !hasQuorum -> hasQuorum = true }
  :: d_step { s != primary -> handshake(s) }
  :: d_step { saves > 0 -> saves--;
      hasRestoredFile = hasRestoredFile && s != primary; copy(disk[s], memory[s]) }
  :: d_step { restarts > 0 && OFFSET(disk[s]) > 0 && !(s == primary && hasRestoredFile) ->
      restart(s, OWN) }
  :: d_step { restarts > 0 && OFFSET(disk[s]) > 0 && s == primary -> restart(s, OTHER) }
  :: d_step { restarts > 0 -> copy(disk[s], blank); restart(s, NOTHING) }
  :: d_step { s != primary && failovers > 0 -> failovers--; promote(s) }
  :: d_step { asks[s] && hasQuorum && nextId + restarts + failovers < IDS - 1 ->
      isRestored = source != OTHER;
      isTimely = !hasLateWrites;
      assert(isRestored); assert(isTimely);
      promote(s) }
  od
}

init {
  atomic {
    c_code {
      without = BOUND("without"); refuses = BOUND("refuses"); now.outages = BOUND("outages");
      now.writes = BOUND("writes"); now.pings = BOUND("pings"); now.saves = BOUND("saves");
      now.restarts = BOUND("restarts"); now.failovers = BOUND("failovers");
    };
    d_step {
      for (i : 0 .. SERVERS - 1) { memory[i].ends[0] = 1; hasClaim[i] = true; isLive[i] = true }
      skip
    }
    run Server(0); run Server(1); run Server(2)
  }
}
