/* The way back from a canary to its reserve (docs/internals/deploys.md), for one shard.

   The old process switches to the canary, and stays in reserve. The action may recall or dismiss it at any moment. A fault is
   the death of a process, a hang of the canary, or a new coordinator. As in switch.pml, a lease ends only when its process
   can no longer use it. A message's number is its time, and it reaches each process at any moment, in any order. A wait of
   5 s lasts until the earlier messages have arrived.

   No two gates are open, and no message has two handlers. If no process has died or hung, each message has one. */

#define OLD 1
#define CANARY 2
#define SPARE 3
#define RESERVE 4 /* The old process's second session. The other sessions have the numbers of their processes. */
#define process(session) (session == RESERVE -> OLD : session)
#define MESSAGES 2
#ifndef FAULTS
#define FAULTS 2
#endif

#define UNSTOPPED 1   /* The reserve follows a hung canary that could still wake. */
#define OLDTIME 2     /* After a crash, the reserve begins at the time of its own switch. */
#define KEEPHELD 3    /* After a crash, it handles the messages that it has held. */
#define LATEOWN 4     /* After a crash, it handles the messages that were on their way. */
#define EARLYRECALL 5 /* It becomes a standby while its own late messages may still come. */
#define UNARMED 6     /* It is ready before it has held its messages for 5 s. */
#define NOLIST 7      /* The switch back has no list of handled messages. */
#define SAMESESSION 8 /* A late copy of its first switch counts for its second session. */
#define HASTY 9       /* A new coordinator takes a canary that it has not heard yet for dead. */
/* These two break no rule. They fail to show that the model reaches both ways back, also under a new coordinator. */
#define RECALLED 10
#define ORPHANED 11
#ifndef MUTANT
#define MUTANT 0
#endif

mtype = { absent, standby, restored, open, closed, finished, dead };
mtype gate[4] = absent;
byte session[4];
/* For the present attempt. The holder may still hear it after the standby has died. */
bool hasRestored[4];
/* The time of a process's switch. Earlier messages stay its own. */
byte leftFrom[4];
/* Sets of messages. `foreign` are those that it must not handle, and `recent` those for which the old process waits 5 s. */
byte sent, coming[4], held[4], handled[4], foreign[4], recent;
#define before(time) ((1 << (time - 1)) - 1)
byte now = 1, faults;
bool isHung, mayLose, hasNewTerm;

byte slot, slotBegin;
/* The coordinator's memory. `waiting` is the session of the shard's standby. */
byte lease, begin, switchedAt, waiting;
mtype = { none, deploy, recall };
mtype order = none;
bool isDismissed, hasLostCanary;

#define runs(p) (gate[p] != dead && gate[p] != absent && !(p == CANARY && isHung))
#define isDormant (gate[OLD] == finished)
#define isWaiting(p) (runs(p) && waiting == session[p])
#define isReady(p) (isWaiting(p) && gate[p] == standby && (p == CANARY || !(coming[CANARY] & recent) || MUTANT == UNARMED))
#define all (handled[OLD] | handled[CANARY] | handled[SPARE])

inline drain(p) {
  if
  :: gate[p] == open || gate[p] == finished ->
     held[p] = held[p] & ~foreign[p] & (gate[p] == open -> sent : before(leftFrom[p]));
     assert(!(held[p] & all));
     handled[p] = handled[p] | held[p]; held[p] = 0
  :: else
  fi
}

inline receive(p, message) { coming[p] = coming[p] & ~message; held[p] = held[p] | message; drain(p) }
inline stop(p) { gate[p] = dead; coming[p] = 0; held[p] = 0; foreign[p] = 0; leftFrom[p] = 0 }

proctype bot(byte p; byte other) {
  do
  :: atomic { runs(p) && (coming[p] & 1) -> receive(p, 1) }
  :: atomic { runs(p) && (coming[p] & 2) -> receive(p, 2) }
  /* The steps of a switch are the same in both directions. */
  :: atomic { runs(p) && gate[p] == open && lease == session[p] && isReady(other) && order == (p == OLD -> deploy : recall) ->
       gate[p] = closed;
       if :: leftFrom[p] = 1 :: now > 1 -> leftFrom[p] = 2 :: leftFrom[p] = now fi }
  :: atomic { gate[other] == closed && isWaiting(p) && gate[p] == standby ->
       gate[p] = restored; hasRestored[p] = true; foreign[p] = (p == OLD && MUTANT == NOLIST -> 0 : handled[other]) }
  :: atomic { runs(p) && gate[p] == closed && hasRestored[other] ->
       gate[p] = finished; recent = (p == OLD -> sent : 0); drain(p) }
  /* A standby that has restored for this attempt cannot serve another, but may still follow a dead holder. */
  :: atomic { runs(p) && gate[p] == closed -> gate[p] = open; leftFrom[p] = 0; hasRestored[other] = false; drain(p) }
  /* `exec` repeats the time until the slot has changed. */
  :: atomic { gate[p] == finished && lease == p -> switchedAt = leftFrom[p] }
  :: atomic { runs(p) && waiting == 0 && lease != session[p] &&     /* A standby beats. */
              (p == OLD -> session[p] == RESERVE && !isDismissed && gate[p] != open : gate[p] == standby || gate[p] == restored) ->
       waiting = session[p] }
  :: atomic { runs(p) && lease == session[p] && slot == lease &&    /* It hears of its promotion. */
              (gate[p] == standby || gate[p] == restored || lease == RESERVE && isDormant) ->
       if
       :: begin > 0 -> foreign[p] = foreign[p] | before(begin)
       :: else -> foreign[p] = (p == OLD && MUTANT == KEEPHELD -> 0 : held[p]) | (p == OLD && MUTANT == LATEOWN -> 0 : coming[p])
       fi;
       assert(!(p == OLD && hasNewTerm && handled[CANARY] && MUTANT == (begin > 0 -> RECALLED : ORPHANED)));
       gate[p] = open; hasRestored[p] = false; drain(p) }
  :: atomic { faults < FAULTS && gate[p] != dead -> faults++; mayLose = true; stop(p) }
  od
}

init {
  atomic {
    gate[OLD] = open; gate[CANARY] = standby; session[OLD] = OLD; session[CANARY] = CANARY; slot = OLD; lease = OLD;
    run bot(OLD, CANARY); run bot(CANARY, OLD)
  }
  do
  :: atomic { now <= MESSAGES ->                                    /* A user writes. */
       coming[OLD] = coming[OLD] | (gate[OLD] != dead) << (now - 1);
       coming[CANARY] = coming[CANARY] | (gate[CANARY] != dead) << (now - 1);
       handled[SPARE] = handled[SPARE] | (gate[SPARE] == open) << (now - 1);
       now++; sent = before(now) }

  /* The action. */
  :: atomic { lease == OLD && switchedAt == 0 -> order = deploy }
  :: atomic { lease == CANARY && switchedAt == 0 && waiting == RESERVE -> order = recall }
  :: atomic { lease == CANARY && waiting == RESERVE && isDormant -> waiting = 0; isDismissed = true }

  /* The reserve's `exec`. */
  :: atomic { isDormant && lease != OLD && slot != OLD -> session[OLD] = RESERVE }
  :: atomic { isDormant && isWaiting(OLD) && order == recall && (!(coming[OLD] & recent) || MUTANT == EARLYRECALL) ->
       gate[OLD] = standby; recent = sent }
  :: atomic { isDormant && session[OLD] == RESERVE && isDismissed && !(coming[OLD] & recent) -> stop(OLD) }
  :: atomic { MUTANT == SAMESESSION && lease == RESERVE -> switchedAt = leftFrom[OLD] }

  /* The coordinator. It adds the reserve without waiting for a beat, so it may promote a dead one. */
  :: atomic { waiting != 0 && (switchedAt > 0 || lease == 0 && slot == 0) ->
       begin = (MUTANT == OLDTIME && lease == 0 && waiting == RESERVE -> leftFrom[OLD] : switchedAt);
       lease = waiting; waiting = (lease == CANARY && switchedAt > 0 && order == deploy -> RESERVE : 0);
       switchedAt = 0; order = none }
  :: atomic { lease == OLD && switchedAt > 0 && order == deploy && waiting == 0 && (hasLostCanary || MUTANT == HASTY) ->
       waiting = RESERVE }
  :: atomic { waiting != 0 && !runs(process(waiting)) -> hasLostCanary = (lease == OLD); waiting = 0 }
  :: atomic { slot != lease -> slot = lease; slotBegin = begin }    /* The voters decide. */
  :: atomic { lease != 0 && slot == lease &&
              (gate[process(lease)] == dead || switchedAt > 0 && mayLose || lease == CANARY && isHung && MUTANT == UNSTOPPED) ->
       lease = 0; begin = 0; switchedAt = 0; order = none }
  :: atomic { lease == 0 && slot == 0 -> lease = SPARE }
  :: atomic { lease == SPARE && slot == SPARE -> gate[SPARE] = open }

  :: atomic { faults < FAULTS && runs(CANARY) -> faults++; mayLose = true; isHung = true }
  :: atomic { isHung -> isHung = false; if :: stop(CANARY) :: skip fi }
  :: atomic { faults < FAULTS ->                                    /* The next coordinator reads the slot. */
       faults++; hasNewTerm = (MUTANT >= RECALLED);
       lease = slot; begin = slotBegin; switchedAt = 0; waiting = 0; order = none; isDismissed = false; hasLostCanary = false }

  :: atomic { (gate[OLD] == open) + (gate[CANARY] == open) + (gate[SPARE] == open) > 1 -> assert(false) }
  :: atomic { !mayLose && (gate[OLD] == open || gate[CANARY] == open) && !coming[OLD] && !coming[CANARY] -> assert(all == sent) }
  od
}
