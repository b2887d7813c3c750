/*
 * A model of a slot's handover between Raft groups, for the Spin model checker. It follows
 * src/topologies/shards/moves/handover.ts and the code that performs its effects. shards.test.ts sets the
 * bounds of each search.
 *
 * There is one slot with one key. Shard 0 owns it at first, and any owner may move it to any shard.
 *
 *   oneOwner    at most one shard's committed state lets it serve the slot
 *   isCurrent   that shard has the value of the last committed write, and so of every
 *               acknowledged one
 *   isSettled   when nothing more can happen, a shard serves the slot, none has it frozen, and no
 *               other has the key. Each step uses something up, so every run comes to such an end
 *
 * Simplifications:
 *
 * (1) There is no time, so an export may end and an import may be dropped at any step.
 * (2) A log is its committed state and its leader's latest state. An election loses the
 *     difference; an entry that survives counts as committed before. A deposed leader carries on,
 *     but commits nothing. raft.pml checks that groups behave like this.
 * (3) A reply leaves with the commit that releases it, and may then arrive late or never. A map
 *     that arrives late, in gossip or as the reply to TAKE, is any claim that was ever committed.
 * (4) IMPORT and its reply are one step, and RESOLVE arrives when it is sent. If they arrive after
 *     their sender has given up, they only drop an import, as in (1).
 * (5) RAFT RECOVER and forced removal give up the guarantees, and are outside the model.
 */
#define SHARDS 3
#define LEADERS 5   /* the first leader of each shard, and one for each election */
#define MOVES 3
#define PIECES 3
#define NONE 7
#define ABSENT 0    /* the value of a key that does not exist */

/* The safety rules. `without` names one that a search leaves out. */
#define STREAM_CHANGES 1
#define FREEZE_WRITES 2
#define COMMIT_FROZEN 3
#define COUNT_PIECES 4
#define NO_TIMEOUT 5
#define RESOLVE_DROPS 6
#define NEW_LEADER_RESOLVES 7
#define COMMITTED_REPLY 8
#define CONFIRMED_REPLY 9
#define COMMITTED_GOSSIP 10
#define PEER_IDENTITY 11
#define IMPORT_ENDS_WITH_LEADER 12
#define SPARE_IMPORTS 13
#define ORPHANS_FIRST 14
#define HIGHER_GENERATION 15
#define MERGE_FIRST 16
#define SAME_FREEZE 17
#define LEFT_FOR_GOOD 18
#define WHOLE_MAP 19
#define RULE(rule) (without != rule)

/* The bounds come from the environment, so that one compiled verifier runs all searches. */
hidden byte without, shards;
byte moves, writes, elections, refusals, departures;   /* how many remain */

c_decl {
  \#define BOUND(name) (getenv(name) ? atoi(getenv(name)) : 0)
}

mtype = { copying, freezing, taking };

typedef ShardState {
  byte owner, generation;   /* the claim on the slot */
  byte frozen;              /* the target, or NONE */
  byte value;
  bit hasLeft
}

typedef Leader {
  byte shard;               /* NONE before its election */
  ShardState latest, committed;
  byte written;             /* the value of an uncommitted write, or NONE */
  byte move, target;        /* its export, or NONE */
  mtype phase;
  byte answer, answerOwner; /* the claim in a reply to RESOLVE that is on its way, or 0 */
  bit hasFrozen             /* this leader has frozen the slot itself */
}

/* A connection that has an import. Requests on it stay in order, and may outlive their sender. */
typedef Import {
  byte at;                  /* the target's leader, or NONE */
  byte source;
  byte piece[PIECES], pieces;
  bit hasMissed;
  byte take                 /* the generation in a TAKE that is on its way, or 0 */
}

Leader l[LEADERS];
Import im[MOVES];
byte current[SHARDS];       /* each shard's leader in its latest term */
byte claims[MOVES + 2];     /* the owner of each committed generation, or NONE */
byte truth;                 /* the value of the last committed write */
byte peer;                  /* the choice that a step has made; 0 between steps */
hidden byte k, n, owners;
hidden byte oneOwner, isCurrent, isSettled;

#define IS_CURRENT(i) (l[i].shard != NONE && current[l[i].shard] == i)
#define SERVES(i, state) (l[i].state.owner == l[i].shard && l[i].state.frozen == NONE)
#define IS_IMPORTING(i) (im[0].at == i || im[1].at == i || im[2].at == i)
#define DIFFERS(field) (l[me].latest.field != l[me].committed.field)
#define HAS_CHANGES (DIFFERS(owner) || DIFFERS(generation) || DIFFERS(frozen) || DIFFERS(value) \
  || DIFFERS(hasLeft) || l[me].written != NONE)
#define IS_SENDING (l[me].move != NONE && im[l[me].move].at != NONE)
#define CHOOSE(may) if :: may(0) -> peer = 0 :: may(1) -> peer = 1 :: may(2) -> peer = 2 \
  :: may(3) -> peer = 3 :: may(4) -> peer = 4 fi

inline copy(to, from) {
  to.owner = from.owner;
  to.generation = from.generation;
  to.frozen = from.frozen;
  to.value = from.value;
  to.hasLeft = from.hasLeft
}

inline commit(i) {
  copy(l[i].committed, l[i].latest);
  claims[l[i].committed.generation] = l[i].committed.owner;
  if :: l[i].written != NONE -> truth = l[i].written; l[i].written = NONE :: else fi;
  owners = 0;
  isCurrent = true;
  for (k : 0 .. shards - 1) {
    n = current[k];
    if
    :: SERVES(n, committed) -> owners++; isCurrent = isCurrent && l[n].committed.value == truth
    :: else
    fi
  }
  oneOwner = owners <= 1;
  assert(oneOwner);
  assert(isCurrent)
}

/* withMap in shard-state.ts */
inline merge(i, claimant, claimed) {
  if
  :: claimed > l[i].latest.generation || !RULE(HIGHER_GENERATION) ->
    l[i].latest.owner = claimant;
    l[i].latest.generation = claimed;
    if :: claimant != l[i].shard -> l[i].latest.frozen = NONE :: else fi
  :: else
  fi
}

inline drop(m) {
  im[m].at = NONE;
  im[m].source = 0;
  im[m].piece[0] = 0;
  im[m].piece[1] = 0;
  im[m].piece[2] = 0;
  im[m].pieces = 0;
  im[m].hasMissed = false;
  im[m].take = 0
}

inline dropFrom(i, shard_) {
  for (k : 0 .. MOVES - 1) {
    if :: im[k].at == i && im[k].source == shard_ -> drop(k) :: else fi
  }
}

inline send(value_) {
  n = l[me].move;
  im[n].piece[im[n].pieces] = value_;
  im[n].pieces++
}

inline write(value_) {
  writes--;
  l[me].latest.value = value_;
  l[me].written = value_;
  if :: IS_SENDING && l[me].phase == copying && RULE(STREAM_CHANGES) -> send(value_) :: else fi
}

#define MAY_WRITE (writes > 0 && l[me].latest.owner == l[me].shard \
  && (l[me].latest.frozen == NONE || !RULE(FREEZE_WRITES)))

#define MAY_EXPORT (moves > 0 && SERVES(me, latest) && l[me].move == NONE \
  && !DIFFERS(generation) && !DIFFERS(frozen) && (l[me].answer == 0 || !RULE(SAME_FREEZE)))
/* A deposed leader could not reply to IMPORT. */
#define ACCEPTS(j) (MAY_EXPORT && j != me && IS_CURRENT(j) && l[j].shard != l[me].shard \
  && !l[j].latest.hasLeft && (l[j].latest.value == ABSENT || !RULE(ORPHANS_FIRST)))

#define MUST_RESOLVE (l[me].latest.frozen != NONE && l[me].move == NONE && l[me].answer == 0 \
  && (l[me].hasFrozen || RULE(NEW_LEADER_RESOLVES)))
#define ANSWERS(j) (MUST_RESOLVE && l[j].shard != NONE && l[j].shard != l[me].shard \
  && (l[j].shard == l[me].latest.frozen || !RULE(PEER_IDENTITY)) \
  && (IS_CURRENT(j) || !RULE(CONFIRMED_REPLY)))

#define IS_NEWS(g) (claims[g] != NONE && g != l[me].latest.generation \
  && (g > l[me].latest.generation || !RULE(HIGHER_GENERATION)))
#define LEAKS(j) (!RULE(COMMITTED_GOSSIP) && l[j].latest.generation > l[me].latest.generation)

proctype leader(byte me) {
  l[me].shard != NONE;
  do
  :: d_step { IS_CURRENT(me) && HAS_CHANGES -> commit(me) }

  :: d_step { MAY_WRITE -> write(1 + writes) }
  :: d_step { MAY_WRITE && l[me].latest.value != ABSENT -> write(ABSENT) }

  /* IMPORT, and the snapshot. */
  :: atomic {
    CHOOSE(ACCEPTS);
    d_step {
      moves--;
      if :: RULE(MERGE_FIRST) -> merge(peer, l[me].shard, l[me].committed.generation) :: else fi;
      dropFrom(peer, l[me].shard);
      if
      :: l[peer].latest.owner == l[me].shard && !IS_IMPORTING(peer) ->
        commit(peer);
        im[moves].at = peer;
        im[moves].source = l[me].shard;
        l[me].move = moves;
        l[me].target = l[peer].shard;
        l[me].phase = copying;
        if :: l[me].latest.value != ABSENT -> send(l[me].latest.value) :: else fi
      :: else
      fi;
      peer = 0
    }
  }

  :: d_step {
    l[me].phase == copying && SERVES(me, latest) ->
    l[me].latest.frozen = l[me].target;
    l[me].phase = freezing;
    l[me].hasFrozen = !RULE(NEW_LEADER_RESOLVES)
  }

  :: d_step {
    l[me].phase == freezing && (l[me].committed.frozen != NONE || !RULE(COMMIT_FROZEN)) ->
    l[me].phase = taking;
    if :: IS_SENDING -> im[l[me].move].take = l[me].committed.generation :: else fi
  }

  /* The export ends, with or without a reply. */
  :: d_step { l[me].move != NONE -> l[me].move = NONE; l[me].target = 0; l[me].phase = 0 }

  /* RESOLVE */
  :: atomic {
    CHOOSE(ANSWERS);
    d_step {
      if :: RULE(RESOLVE_DROPS) -> dropFrom(peer, l[me].shard) :: else fi;
      if :: IS_CURRENT(peer) && RULE(COMMITTED_REPLY) -> commit(peer) :: else fi;
      l[me].answer = l[peer].latest.generation;
      l[me].answerOwner = l[peer].latest.owner;
      peer = 0
    }
  }

  :: d_step {
    l[me].answer != 0 ->
    merge(me, l[me].answerOwner, l[me].answer);
    l[me].latest.frozen = NONE;
    l[me].answer = 0;
    l[me].answerOwner = 0
  }

  :: d_step { MUST_RESOLVE && !RULE(NO_TIMEOUT) -> l[me].latest.frozen = NONE }

  /* Gossip. */
  :: atomic { CHOOSE(IS_NEWS); d_step { merge(me, claims[peer], peer); peer = 0 } }
  :: atomic {
    CHOOSE(LEAKS);
    d_step { merge(me, l[peer].latest.owner, l[peer].latest.generation); peer = 0 }
  }

  /* Orphaned keys are deleted. */
  :: d_step {
    l[me].latest.owner != l[me].shard && l[me].latest.value != ABSENT &&
      (!IS_IMPORTING(me) || !RULE(SPARE_IMPORTS)) ->
    l[me].latest.value = ABSENT
  }

  /* A drained shard leaves. A map in which it is removed ends a freeze for it. */
  :: d_step {
    departures > 0 && l[me].latest.owner != l[me].shard && !l[me].latest.hasLeft ->
    departures--;
    l[me].latest.hasLeft = true
  }
  :: d_step {
    l[me].latest.frozen != NONE && l[current[l[me].latest.frozen]].committed.hasLeft ->
    n = current[l[me].latest.frozen];
    if :: RULE(WHOLE_MAP) -> merge(me, l[n].committed.owner, l[n].committed.generation) :: else fi;
    l[me].latest.frozen = NONE
  }

  /* An election. */
  :: d_step {
    elections > 0 && IS_CURRENT(me) ->
    elections--;
    n = SHARDS + elections;
    l[n].shard = l[me].shard;
    copy(l[n].committed, l[me].committed);
    copy(l[n].latest, l[me].committed);
    current[l[me].shard] = n;
    for (k : 0 .. MOVES - 1) {
      if :: im[k].at == me && !RULE(IMPORT_ENDS_WITH_LEADER) -> im[k].at = n :: else fi
    }
    skip
  }
  od
}

inline nextPiece() {
  im[m].piece[0] = im[m].piece[1];
  im[m].piece[1] = im[m].piece[2];
  im[m].piece[2] = 0;
  im[m].pieces--
}

proctype import(byte m) {
  do
  /* DATA runs, or is refused by a gate. */
  :: d_step { im[m].pieces > 0 -> l[im[m].at].latest.value = im[m].piece[0]; nextPiece() }
  :: d_step { im[m].pieces > 0 && refusals > 0 -> refusals--; im[m].hasMissed = true; nextPiece() }

  /* TAKE */
  :: d_step {
    im[m].pieces == 0 && im[m].take != 0 ->
    n = im[m].at;
    if :: RULE(MERGE_FIRST) -> merge(n, im[m].source, im[m].take) :: else fi;
    if
    :: l[n].latest.owner == im[m].source && (!im[m].hasMissed || !RULE(COUNT_PIECES)) &&
        (!l[n].latest.hasLeft || !RULE(LEFT_FOR_GOOD)) ->
      l[n].latest.owner = l[n].shard;
      l[n].latest.generation++
    :: else
    fi;
    drop(m)
  }

  :: d_step { im[m].at != NONE -> drop(m) }
  od
}

init {
  atomic {
    c_code {
      without = BOUND("without"); shards = BOUND("shards"); now.moves = BOUND("moves");
      now.writes = BOUND("writes"); now.elections = BOUND("elections");
      now.refusals = BOUND("refusals"); now.departures = BOUND("departures");
    };
    d_step {
      for (k : 0 .. LEADERS - 1) {
        l[k].shard = (k < shards -> k : NONE);
        l[k].latest.generation = (k < shards);
        l[k].latest.frozen = NONE;
        l[k].latest.value = (k == 0);
        copy(l[k].committed, l[k].latest);
        l[k].written = NONE;
        l[k].move = NONE
      }
      for (k : 0 .. SHARDS - 1) { current[k] = k }
      for (k : 0 .. MOVES - 1) { im[k].at = NONE }
      for (k : 0 .. MOVES + 1) { claims[k] = (k == 1 -> 0 : NONE) }
      truth = 1
    };
    for (k : 0 .. LEADERS - 1) { run leader(k) }
    for (k : 0 .. MOVES - 1) { run import(k) }
  }
  timeout;
  d_step {
    owners = 0;
    isSettled = true;
    for (k : 0 .. shards - 1) {
      n = current[k];
      if
      :: SERVES(n, committed) -> owners++
      :: else ->
        isSettled = isSettled && l[n].committed.frozen == NONE && l[n].committed.value == ABSENT
      fi
    }
    isSettled = isSettled && owners == 1;
    assert(isSettled)
  }
}
