/*
 * A grant of several shards (docs/concepts/repairs.md): one holder, one deadline and one phase, but a slot for each shard.
 *
 * Grant 1 holds both shards at first. Grant 2 belongs to another process, and has shard 0 or both. Grant 3 is the comeback
 * of the first process. Requests and answers may be late, repeated or lost, and the coordinator may change at any moment.
 *
 * No shard has two open gates (INV-3), and a standby that follows a switch gets its time on each shard.
 *
 * coordinator.pml covers terms and late writes. Here a coordinator writes nothing once it has been replaced.
 */
#define LEASE 2

#define PARTIAL 1     /* The host is told when the first slot is written. */
#define REMNANT 2     /* A new coordinator renews a grant of which it found only some slots. */
#define NOWAIT 3      /* A new coordinator does not wait for the deadline of an inherited grant. */
#define ONEGATE 4     /* The host disconnects one shard while the gate of the other is open. */
#define NOPROOF 5     /* The host reports a switch before the gate is known to be closed. */
#define OLDSESSIONS 6 /* A comeback reuses the sessions of the former grant. */
#define SWITCHENDS 7  /* A switch of one shard ends the whole grant, as a disconnect does. */
#ifndef MUTANT
#define MUTANT 0
#endif
#define IS(m) (MUTANT == m)

mtype = { Writing, Held, Ended, Closing, Switched, Disconnected };

/* For each grant: its shards, a bit each, and how far its host has got in giving them up. */
byte shards[4];
mtype host[4];
/* The ticks that remain of the program's open gates, and of the answer that is on its way. */
byte open[4], answer[4];

byte slot[2];
/* The coordinator's memory. */
byte assigned[2], deadline[4];
mtype phase[4];
bool switched[2];
/* A grant has expired or disconnected, or the coordinator has changed, so the time of a switch may be lost. */
bool disturbed;

#define HAS(g, s) (shards[g] >> s & 1)
#define NAMES(s, g) (slot[s] == g && assigned[s] == g)
#define WRITTEN(g) (NAMES(0, g) + 2 * NAMES(1, g))
#define AVAILABLE(g, s) (HAS(g, s) && assigned[s] != g && (!assigned[s] || switched[s]))
#define SENT(g, what) (host[g] == what || IS(OLDSESSIONS) && g == 3 && host[1] == what)
#define TICK(x) x = (x > 0 -> x - 1 : 0)
#define INHERIT(g) phase[g] = (WRITTEN(g) -> Held : 0); deadline[g] = (WRITTEN(g) && !IS(NOWAIT) -> LEASE : 0)

/* Each slot is assigned, reported as switched, and freed by itself. */
#define SHARD(s) \
  :: d_step { phase[g] == Writing && AVAILABLE(g, s) -> \
       assert(switched[s] || disturbed); assigned[s] = g; switched[s] = false } \
  :: d_step { assigned[s] == g && SENT(g, Switched) -> switched[s] = true; phase[g] = (IS(SWITCHENDS) -> Ended : phase[g]) } \
  :: d_step { assigned[s] == g && phase[g] == Ended -> assigned[s] = 0; switched[s] = false }

proctype Grant(byte g) {
  do
  :: d_step { !phase[g] && !host[g] && (g == 2 || g == 3 && host[1] && !open[1]) -> phase[g] = Writing }
  SHARD(0)
  SHARD(1)
  /* A beat renews the grant only if each shard that the host will run is written. */
  :: d_step { (phase[g] == Writing || phase[g] == Held) &&
              (WRITTEN(g) == shards[g] || WRITTEN(g) && (phase[g] == Writing -> IS(PARTIAL) : IS(REMNANT))) ->
       phase[g] = Held; deadline[g] = LEASE; answer[g] = (host[g] -> 0 : LEASE) }
  :: d_step { phase[g] == Held && (deadline[g] == 0 || SENT(g, Disconnected)) ->
       phase[g] = Ended; deadline[g] = 0; disturbed = true }

  /* Every grant has shard 0, so any two overlap. */
  :: d_step { answer[g] -> open[g] = answer[g]; answer[g] = 0; assert((open[1] > 0) + (open[2] > 0) + (open[3] > 0) == 1) }
  :: d_step { !host[g] && g < 3 -> host[g] = Closing; answer[g] = 0 }
  /* The program acknowledges or is killed. Otherwise its gates close at their time limit. */
  :: d_step { host[g] == Closing -> open[g] = 0 }
  :: d_step { host[g] == Closing && (!open[g] || IS(NOPROOF)) -> host[g] = Switched }
  :: d_step { host[g] == Closing && (!open[g] || IS(ONEGATE)) -> host[g] = Disconnected }
  od
}

init {
  atomic {
    shards[1] = 3; shards[3] = 3;
    if :: shards[2] = 3 :: shards[2] = 1 fi;
    slot[0] = 1; slot[1] = 1; assigned[0] = 1; assigned[1] = 1;
    phase[1] = Held; deadline[1] = LEASE; open[1] = LEASE;
    run Grant(1); run Grant(2); run Grant(3)
  }
  do
  :: d_step { slot[0] != assigned[0] -> slot[0] = assigned[0] }
  :: d_step { slot[1] != assigned[1] -> slot[1] = assigned[1] }
  :: d_step { TICK(open[1]); TICK(answer[1]); TICK(deadline[1]);
              TICK(open[2]); TICK(answer[2]); TICK(deadline[2]);
              TICK(open[3]); TICK(answer[3]); TICK(deadline[3]) }
  /* The next coordinator reads the slots. */
  :: d_step { assigned[0] = slot[0]; assigned[1] = slot[1]; switched[0] = false; switched[1] = false;
              INHERIT(1); INHERIT(2); INHERIT(3); disturbed = true }
  od
}
