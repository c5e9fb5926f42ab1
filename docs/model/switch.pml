/* The switch from a bot to its standbys (docs/operating/deploying.md), as a pool doubles. A restart is the same with one standby.

   The former bot has shard 0 of 1, and so both guilds. Standby g and spare g want shard g of 2, and so guild g. Any bot may
   die at any moment, and the coordinator may lose its memory. coordinator.pml covers leases and terms; here a lease ends only
   when its bot is dead or has switched.

   No event has two handlers. If no bot has died, each event has one once both standbys have begun. */

#define FORMER 1
#define STANDBY(g) (2 + g)
#define SPARE(g) (4 + g)
#define NEVER 9
#define TIME 4

#define NOSLOT 1     /* The time of the switch is not written into the slot. */
#define FIRSTFIRST 2 /* The first shard of the group does not wait for the other. */
#define NOREPEAT 3   /* The former bot is answered before its slot has changed. */
#define UNSWITCHED 4 /* A standby gets a shard whose bot has not switched. */
#define STALE 5      /* The time of the switch outlives the lease of the former bot. */
#ifndef MUTANT
#define MUTANT 0
#endif

byte now = 1;
/* Each bot handles the events from `from` until before `to`. */
byte from[6] = NEVER, to[6] = NEVER;
bool dead[6], anyDead, answered;

byte slot[2], slotBegin[2];
/* The coordinator's memory. */
byte lease[2], begin[2], switchedAt, terms;
bool granting[2], known[2];

#define overlap(a, b) (from[a] < to[b] && from[b] < to[a] && from[a] < to[a] && from[b] < to[b])
#define doubled(g) (overlap(FORMER, STANDBY(g)) || overlap(FORMER, SPARE(g)) || overlap(STANDBY(g), SPARE(g)))
#define hasSwitched (switchedAt > 0 && (lease[0] == FORMER || MUTANT == STALE))
#define isFree(g) (lease[g] == 0 && lease[0] != FORMER && slot[0] != FORMER)

inline grant(g, bot, time) { lease[g] = bot; begin[g] = time; granting[g] = true }

inline die(bot) {
  dead[bot] = true; anyDead = true;
  if :: to[bot] > now -> to[bot] = now :: else fi
}

proctype shard(byte g) {
  do
  :: atomic { !dead[STANDBY(g)] && from[STANDBY(g)] == NEVER ->   /* The standby beats. */
       if
       :: lease[g] == STANDBY(g) && !granting[g] -> from[STANDBY(g)] = (begin[g] > 0 -> begin[g] : now)
       :: lease[g] != STANDBY(g) -> known[g] = true
       :: else
       fi }
  :: atomic { known[g] && hasSwitched && (lease[g] == 0 || lease[g] == FORMER) &&
              (g == 1 || lease[1] != 0 && !granting[1] || dead[STANDBY(1)] || MUTANT == FIRSTFIRST) ->
       known[g] = false; grant(g, STANDBY(g), switchedAt) }
  :: atomic { known[g] && (isFree(g) || MUTANT == UNSWITCHED && lease[g] == 0) -> known[g] = false; grant(g, STANDBY(g), 0) }
  :: atomic { isFree(g) && anyDead && from[SPARE(g)] == NEVER && !dead[SPARE(g)] -> grant(g, SPARE(g), 0) }
  :: atomic { lease[g] == SPARE(g) && !granting[g] && from[SPARE(g)] == NEVER && !dead[SPARE(g)] -> from[SPARE(g)] = now }
  :: atomic { slot[g] != lease[g] ->                              /* The voters decide. */
       slot[g] = lease[g]; slotBegin[g] = (MUTANT == NOSLOT -> 0 : begin[g]); granting[g] = false }
  :: atomic { lease[g] != 0 && !granting[g] && dead[lease[g]] -> lease[g] = 0; begin[g] = 0 }
  :: atomic { !dead[STANDBY(g)] -> die(STANDBY(g)) }
  :: atomic { !dead[SPARE(g)] && from[SPARE(g)] != NEVER -> die(SPARE(g)) }
  od
}

init {
  atomic { from[FORMER] = 0; slot[0] = FORMER; lease[0] = FORMER; run shard(0); run shard(1) }
  do
  :: atomic { now < TIME -> now++ }
  :: atomic { !dead[FORMER] && to[FORMER] == NEVER && known[0] && known[1] -> to[FORMER] = now }
  :: atomic { !dead[FORMER] && to[FORMER] != NEVER && !answered ->  /* It tells its time. */
       if
       :: lease[0] == FORMER -> switchedAt = to[FORMER]; answered = (MUTANT == NOREPEAT)
       :: else -> answered = (slot[0] != FORMER)
       fi }
  /* No standby has come for the shard, or the bot that was answered beats no more. */
  :: atomic { lease[0] == FORMER && (switchedAt > 0 && anyDead || switchedAt == 0 && answered) -> lease[0] = 0 }
  :: atomic { !dead[FORMER] -> die(FORMER) }
  :: atomic { terms < 2 ->                                          /* The next coordinator reads the slots. */
       terms++; switchedAt = 0;
       lease[0] = slot[0]; begin[0] = slotBegin[0]; granting[0] = false; known[0] = false;
       lease[1] = slot[1]; begin[1] = slotBegin[1]; granting[1] = false; known[1] = false }
  :: atomic { doubled(0) || doubled(1) -> assert(false) }
  :: atomic { !anyDead && from[STANDBY(0)] != NEVER && from[STANDBY(1)] != NEVER ->
       assert(from[STANDBY(0)] == to[FORMER] && from[STANDBY(1)] == to[FORMER]) }
  od
}
