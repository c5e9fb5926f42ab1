/*
 * Repairs, offers and the backlog (docs/concepts/repairs.md). Process 0 holds a cluster of two shards at first.
 *
 *   - At most one gate is open (INV-3).
 *   - No event is handled twice.
 *   - An event that process 0 has received is handled or still held by some process, except in the cases listed below.
 *   - A process yields only to one that answered on more shards when the coordinator chose it, unless it answered on none
 *     and the other is ahead in its start.
 *
 * What is simplified:
 *   - There is one event, on shard 0, at any moment. The rules only compare times with the event's, so a time is EARLY or
 *     LATE. Clocks are exact. Shard 1 only counts in comparisons of processes.
 *   - grant.pml covers slots, deadlines and the proof that a gate is closed. Here each takes one step.
 *   - Answers and reports of a switch may be late or lost. Beats and offers carry the present state, except that a former
 *     offer may arrive again.
 *   - Any process that has no connected shard and has not yielded may count as ahead in its start.
 *   - Process 0 may be hung or partly disconnected at first. FAULTS limits further faults.
 */
#ifndef PROCESSES
#define PROCESSES 2
#endif
#ifndef FAULTS
#define FAULTS 2
#endif
#ifndef SESSIONS
#define SESSIONS 4
#endif

#define LAPSEDYIELD 1   /* A host picks T after its lease has lapsed. */
#define BLINDYIELD 2    /* A host yields although its process has recovered. */
#define HUNGOFFER 3     /* An offer counts the connected shards of a hung process. */
#define STANDBYALWAYS 4 /* A promoted standby is listed as "always" although the time of its permit is known. */
#define NEWSTANDBY 5    /* A new coordinator assumes that an inherited standby has had no permit. */
#define UNLISTED 6      /* A former session that is not in the list gets the answer "nobody". */
#define NOCOMEBACK 7    /* A comeback is not listed. */
#define STALEU 8        /* U is the time of a yield that was not the last holder's. */
#define NOOWNT 9        /* F ignores the process's own T. */
#define FINISHALL 10    /* A process that finishes handles all its events. */
#define REPROMOTED 11   /* A standby's permit is forgotten when a promotion expires that it never heard of. */
#define PERMITONLY 12   /* A promoted standby is listed from its permit, although it begins later. */
#ifndef MUTANT
#define MUTANT 0
#endif
#define IS(m) (MUTANT == m)

/* The event may be lost after a death or a change of coordinator, and in these cases. -DSTRICT=CASE shows the loss. */
#define UNCONNECTED 1   /* A successor has a permit, but is not connected when the event happens. */
#define UNSWITCHED 2    /* A standby was promoted without T before the event, and may begin after it. */
#define SECONDLAPSE 3   /* The lease of a successor or of a comeback expires. */
#define SECONDOFFER 4   /* A successor comes back too, and is listed as "always". */
#define THIRD 5         /* A successor is replaced by a third process while process 0 stands aside. */
#ifndef STRICT
#define STRICT 0
#endif
#define EXCUSE(case, condition) owed = owed && !((condition) && STRICT != case)

/* Zero is no time. "Always" is EARLY. */
#define EARLY 1
#define LATE 2
byte now = EARLY;

mtype = { Standby, Holder, Aside, Finishing, Gone, Promote, Yield, ComeBack, Finish };

typedef Process {
  mtype state;
  byte session;
  byte T;
  byte connected;               /* a bit for each shard */
  bool hung; bool permitted; bool leased; bool hasEvent;
  mtype answer;                 /* the answer that is on its way, and its fields */
  byte granted; byte X; byte U; byte rival
}
Process p[PROCESSES];
#define me p[i]

/* The slot: its session, that session's process, and the time from which it handles events. */
#define NOBODY PROCESSES
byte holder = 1, owner, begin, sessions = 1;
/* The coordinator's memory. Sessions are numbered in the order in which they get the slot. */
byte since[SESSIONS + 1], standbySince[PROCESSES], switchedAt;

byte faults;
bool handled, owed = true;
hidden byte k, count;

#define COUNT(set) (((set) & 1) + ((set) >> 1))
#define ANSWERS(j) (p[j].hung -> 0 : p[j].connected)
#define OFFERED COUNT((IS(HUNGOFFER) -> me.connected : ANSWERS(i)))
#define HOLDS(j) (p[j].state == Holder && p[j].session == holder)
#define RUNNING (owner != NOBODY && HOLDS(owner))
#define OPEN(j) (p[j].state == Holder && p[j].leased)
#define ALIVE (me.state == Standby || me.state == Holder || me.state == Aside)
#define CANGRANT (!holder && sessions < SESSIONS)
#define CANFAIL (faults < FAULTS)
#define EACH for (k : 0 .. PROCESSES - 1)
/* A promoted standby handles no event from before its permit, nor from before T or, without T, its promotion. */
#define PROMOTED_SINCE \
  (IS(STANDBYALWAYS) -> EARLY : (standbySince[i] == LATE || IS(PERMITONLY) -> standbySince[i] : (switchedAt -> switchedAt : now)))
/* The event is before F = max(T, X). */
#define BEFORE_F (me.T == LATE && !IS(NOOWNT) || me.X == LATE)

inline clearAnswer() { me.answer = 0; me.granted = 0; me.X = 0; me.U = 0; me.rival = 0 }

inline leave(next) {
  clearAnswer(); me.state = next; me.connected = 0; me.hung = false; me.leased = false; me.permitted = false;
  standbySince[i] = 0
}

#define GRANT(process, from) \
  EXCUSE(THIRD, process > 0 && sessions > p[0].session); \
  sessions++; holder = sessions; owner = process; since[holder] = from; \
  begin = switchedAt; switchedAt = (IS(STALEU) -> switchedAt : 0)

inline vacate() { holder = 0; owner = NOBODY; begin = 0 }

#define ASK_TO_YIELD(shards) \
  assert(COUNT(ANSWERS(i)) > COUNT(ANSWERS(owner))); p[owner].answer = Yield; p[owner].rival = shards

/* X is the earliest time of the sessions after the former one, up to `last`. Zero means nobody. */
inline backlog(last) {
  me.X = (since[me.session] || IS(UNLISTED) -> 0 : EARLY);
  for (k : me.session + 1 .. last) { me.X = (since[k] && me.X != EARLY -> since[k] : me.X) };
  skip
}

/* The coordinator's decisions about process i. */
proctype Coordinator(byte i) {
  do
  :: d_step { !me.state && p[i - 1].state && RUNNING && ANSWERS(owner) != 3 -> me.state = Standby }
  :: d_step { !me.state && p[i - 1].state && CANGRANT -> GRANT(i, 0); me.state = Holder; me.session = holder; me.leased = true }
  :: d_step { !me.permitted && (me.state == Standby || HOLDS(i)) ->
       me.permitted = true;
       if :: owner == i && !since[holder] -> since[holder] = now :: else fi;
       if :: me.state == Standby && !standbySince[i] && !(IS(REPROMOTED) && owner == i) -> standbySince[i] = now :: else fi }
  :: d_step { HOLDS(i) && !me.leased -> me.leased = true }
  :: d_step { me.state == Holder && !HOLDS(i) -> me.state = Aside; clearAnswer() }
  :: d_step { me.T && me.session == holder -> switchedAt = me.T; me.leased = false; vacate() }
  :: d_step { owner == i && !me.leased -> EXCUSE(SECONDLAPSE, holder > 1); vacate() }

  /* A standby. */
  :: d_step { me.state == Standby && RUNNING && ANSWERS(owner) == 3 -> leave(Gone); me.hasEvent = false }
  :: d_step { me.state == Standby && RUNNING && !p[owner].answer &&
              ANSWERS(i) != ANSWERS(owner) && (ANSWERS(i) & ANSWERS(owner)) == ANSWERS(owner) ->
       ASK_TO_YIELD(COUNT(ANSWERS(i))) }
  :: d_step { me.state == Standby && !me.answer && CANGRANT ->
       EXCUSE(UNSWITCHED, !switchedAt && now == EARLY);
       GRANT(i, (standbySince[i] -> PROMOTED_SINCE : 0)); me.leased = true }
  :: d_step { me.state == Standby && !me.answer && owner == i -> me.answer = Promote; me.granted = holder; me.U = begin }

  /* An offer. */
  :: d_step { me.state == Aside && RUNNING && !p[owner].answer && OFFERED > COUNT(ANSWERS(owner)) -> ASK_TO_YIELD(OFFERED) }
  :: d_step { me.state == Aside && RUNNING && !p[owner].answer && !me.connected && !me.T && !ANSWERS(owner) ->
       p[owner].answer = Yield; p[owner].rival = 1 }
  :: d_step { me.state == Aside && !me.answer && CANGRANT ->
       EXCUSE(SECONDOFFER, i > 0);
       GRANT(i, (IS(NOCOMEBACK) -> 0 : EARLY)); me.leased = true }
  :: d_step { me.state == Aside && !me.answer && owner == i && holder != me.session ->
       backlog(holder - 1); me.answer = ComeBack; me.granted = holder; me.U = begin }
  :: d_step { me.state == Aside && !me.answer && RUNNING && p[owner].connected == 3 ->
       backlog(holder); me.answer = Finish; me.X = (me.X -> me.X : now) }
  od
}

/* A process and its exec. */
proctype Host(byte i) {
  do
  :: d_step { ALIVE && !me.hung && me.permitted && !(me.connected & 1) -> me.connected = me.connected | 1 }
  :: d_step { ALIVE && !me.hung && !(me.connected & 2) -> me.connected = me.connected | 2 }
  :: d_step { me.hung -> me.hung = false }
  :: d_step { me.hasEvent && !me.hung && (OPEN(i) || me.state == Finishing || me.T == LATE) ->
       assert(!handled); handled = true; me.hasEvent = false; owed = false }

  :: d_step { me.answer == Yield && (me.leased || IS(LAPSEDYIELD)) && (COUNT(ANSWERS(i)) < me.rival || IS(BLINDYIELD)) ->
       assert(COUNT(ANSWERS(i)) <= me.rival);
       me.T = now; me.state = Aside; clearAnswer() }
  :: d_step { me.answer == Promote || me.answer == ComeBack ->
       me.hasEvent = me.hasEvent && (me.U == EARLY || me.answer == ComeBack && (!me.X || BEFORE_F));
       me.state = Holder; me.session = me.granted; me.T = 0; standbySince[i] = 0; clearAnswer() }
  :: d_step { me.answer == Finish -> me.hasEvent = me.hasEvent && (BEFORE_F || IS(FINISHALL)); leave(Finishing) }
  :: d_step { me.answer -> clearAnswer() }

  :: d_step { CANFAIL && owner == i && me.leased -> faults++; me.leased = false }
  :: d_step { CANFAIL && ALIVE && !me.hung -> faults++; me.hung = true }
  :: d_step { CANFAIL && me.connected & 1 -> faults++; me.connected = me.connected & 2 }
  :: d_step { CANFAIL && me.connected & 2 -> faults++; me.connected = me.connected & 1 }
  :: d_step { CANFAIL && ALIVE -> faults++; leave(Gone); me.hasEvent = false; owed = false }
  od
}

init {
  byte i;
  atomic {
    me.state = Holder; me.session = 1; me.leased = true; me.permitted = true; since[1] = EARLY;
    if :: me.connected = 3; me.hung = true :: me.connected = 1 :: me.connected = 2 fi;
    for (i : 0 .. PROCESSES - 1) { run Coordinator(i); run Host(i) }
  }
  do
  :: d_step { count = 0; EACH { count = count + OPEN(k) }; assert(count <= 1);
              count = 0; EACH { count = count + p[k].hasEvent }; assert(now == EARLY || !owed || count > 0) }
  /* The event happens. */
  :: d_step { now == EARLY ->
       EACH { p[k].hasEvent = p[k].connected & 1; EXCUSE(UNCONNECTED, p[k].permitted && !p[k].hasEvent) };
       now = LATE; owed = owed && p[0].hasEvent }
  /* A former offer arrives again. Nobody waits for its grant, which expires. */
  :: d_step { CANFAIL && CANGRANT && p[0].session > 1 -> faults++; GRANT(NOBODY, EARLY); vacate(); EXCUSE(SECONDLAPSE, true) }
  /* The next coordinator knows only the slot, and the standbys from their beats. */
  :: d_step { CANFAIL ->
       for (k : 1 .. SESSIONS) { since[k] = (k == holder -> EARLY : 0) };
       EACH { standbySince[k] = (p[k].state == Standby && !IS(NEWSTANDBY) -> EARLY : 0) };
       faults++; switchedAt = 0; owed = false }
  od
}
