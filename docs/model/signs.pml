/*
 * The signs (docs/reference/channel.md). Processes share one shard, and all lack a majority. A process's number is its rank.
 *
 * They never all give way.
 *
 * What is simplified:
 *   - There are no clocks. An answer may take any time or never be sent, which covers rule 3.
 *   - A message's id is the number of interactions before it. Its sender learns the id, or assumes a later one.
 *   - A process marks one message at a time, and has at most two to read. Discord acts on a request before it ends, or never.
 *   - A process may forget a lost race that it has not decided. That covers time limits, and the first of the two
 *     races that rule 4 needs. An answer that it refuses meanwhile is one that waits here, and is never sent.
 *   - Nobody dies or gets a lease. Everybody is connected from the start, except with -DLATECOMER.
 *
 * Rule 4 has two readings. By default, a process looks at its marks and at the answers under way when it loses, and decides
 * before it marks again. With -DRECHECK it looks when it decides, as Rivalry.swift does. That is safe even if it
 * goes on marking and answering meanwhile, so here it may.
 */
#ifndef PROCESSES
#define PROCESSES 2
#endif
#ifndef INTERACTIONS
#define INTERACTIONS 3
#endif
#ifndef RECHECK
#define RECHECK 0
#endif
/* Process 0 connects late, and misses the marks before that. Three processes can then all give way. */
#ifndef LATECOMER
#define LATECOMER 0
#endif
/* Marks may overtake each other. Three processes can then all give way too. */
#ifndef DISORDER
#define DISORDER 0
#endif

#define RETRY 1        /* Error 40060 to a second attempt counts as a lost race. */
#define NOMUTE 2       /* A process marks messages after a lost race. */
#define NOHOLD 3       /* It answers later interactions while it decides. */
#define NOSETTLE 4     /* It does not wait for those under way. */
#define NOLATER 5      /* It gives way although a later answer was accepted. */
#define ONLYSURE 6     /* An answer whose outcome is unknown counts as not accepted. */
#define NOMARKS 7      /* It gives way despite its marked messages. */
#define ANYMARK 8      /* It gives way to a mark although it has answered a later interaction. */
#define ANYRANK 9      /* It heeds any higher rank, and not only the highest. */
#define FROMSENDING 10 /* Its own marks count when they are sent, not while they are under way. */
#define ANSWERSON 11   /* It answers later interactions after it has given way. */
#ifndef MUTANT
#define MUTANT 0
#endif
#define IS(m) (MUTANT == m)

typedef Process {
  bool gaveWay;
  bool marking;                 /* a marked message is on its way to Discord */
  byte topRank; byte topId;     /* the highest rank that it has read, and the latest message with it */
  byte accepted;                /* the lowest id after all its answers that may have been accepted */
  /* A bit for each interaction. `excused` are those whose loss is no reason to give way. */
  byte waiting; byte underWay; byte won; byte lost; byte excused;
  byte awaited                  /* the answers that have been under way since a loss */
}
Process p[PROCESSES];
#define me p[i]
chan unread[PROCESSES - 1] = [2] of { byte, byte };

byte created, acknowledged, absent = LATECOMER;
hidden byte k, count, rank, id;

#define BIT(n) (1 << (n))
#define BELOW(n) (BIT(n) - 1)
#define HAS(set, n) (set >> n & 1)
#define ADD(set, bits) set = set | (bits)
#define DROP(set, bits) set = set & ~(bits)
#define EACH for (k : 0 .. PROCESSES - 1)
/* Only these interactions can still make it give way. Excuses for others would just add states. */
#define OPEN (me.waiting | me.underWay | me.lost)

inline end(e) { DROP(me.underWay, BIT(e)); DROP(me.awaited, BIT(e)); DROP(me.won, BIT(e)); tidy() }
inline tidy() { me.excused = me.excused & OPEN; me.awaited = (me.lost && !RECHECK -> me.awaited : 0) }
inline giveWay(e) { me.gaveWay = true; DROP(me.waiting, (IS(ANSWERSON) -> 0 : ~BELOW(e))); tidy() }

#define INTERACTION(e) \
  :: d_step { HAS(me.waiting, e) && (!(me.lost & BELOW(e)) || RECHECK || IS(NOHOLD)) -> \
       DROP(me.waiting, BIT(e)); ADD(me.underWay, BIT(e)) } \
  :: d_step { HAS(me.underWay, e) && !HAS(acknowledged, e) -> ADD(acknowledged, BIT(e)); ADD(me.won, BIT(e)) } \
  /* The answer is accepted, or its outcome is unknown. */ \
  :: d_step { HAS(me.underWay, e) -> ADD(me.excused, (IS(NOLATER) -> 0 : BELOW(e))); \
       me.accepted = (i < PROCESSES - 1 && me.accepted <= e -> e + 1 : me.accepted); end(e) } \
  /* It is refused for another reason. */ \
  :: d_step { HAS(me.underWay, e) && (!HAS(me.won, e) || IS(ONLYSURE)) -> end(e) } \
  /* Error 40060. */ \
  :: d_step { HAS(me.underWay, e) && HAS(acknowledged, e) && (!HAS(me.won, e) || IS(RETRY)) -> \
       ADD(me.lost, BIT(e)); me.awaited = me.underWay; end(e) } \
  :: d_step { HAS(me.lost, e) -> DROP(me.lost, BIT(e)); tidy() } \
  :: d_step { HAS(me.lost, e) && !HAS(me.excused, e) && ((RECHECK -> me.underWay : me.awaited) < BIT(e) || IS(NOSETTLE)) -> \
       DROP(me.lost, BIT(e)); giveWay(e) }

proctype Program(byte i) {
  do
  INTERACTION(0)
  INTERACTION(1)
  INTERACTION(2)
  /* The marks of process 0 move nobody. */
  :: d_step { i > 0 && !me.gaveWay && !me.marking && (!me.lost || RECHECK || IS(NOMUTE)) ->
       me.marking = true;
       ADD(me.excused, (IS(NOMARKS) -> 0 : (RECHECK -> OPEN : OPEN & ~me.lost))) }
  :: d_step { me.marking && len(unread[0]) < 2 && len(unread[i - 1]) < 2 ->
       EACH { if :: k < i && !HAS(absent, k) && !p[k].gaveWay -> unread[k] ! i, created :: else fi };
       me.marking = false }
  :: d_step { DISORDER && i < PROCESSES - 1 && len(unread[i]) == 2 -> unread[i] ? rank, id; unread[i] ! rank, id }
  :: d_step { i < PROCESSES - 1 && len(unread[i]) > 0 ->
       unread[i] ? rank, id;
       if
       :: !me.gaveWay && (rank > me.topRank || rank == me.topRank && id > me.topId || IS(ANYRANK)) ->
            me.topRank = rank; me.topId = id
       :: else
       fi }
  :: d_step { me.topRank > i && (me.accepted <= me.topId && me.underWay < BIT(me.topId) || IS(ANYMARK)) ->
       giveWay(me.topId); me.topRank = 0; me.topId = 0 }
  od
}

init {
  byte i;
  atomic { assert(PROCESSES <= 3 && INTERACTIONS <= 3); for (i : 0 .. PROCESSES - 1) { run Program(i) } }
  do
  :: d_step { count = 0; EACH { count = count + p[k].gaveWay }; assert(count < PROCESSES) }
  /* An interaction happens. Getting it later is like answering it later, or never. */
  :: d_step { created < INTERACTIONS ->
       EACH {
         if
         :: !p[k].gaveWay && !HAS(absent, k) -> ADD(p[k].waiting, BIT(created));
              ADD(p[k].excused, (p[k].marking && !IS(NOMARKS) && !IS(FROMSENDING)) << created)
         :: else
         fi
       };
       created++ }
  :: d_step { absent -> absent = 0 }
  od
}
