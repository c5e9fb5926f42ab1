/*
 * A model of docs/internals/voting.md for the model checker spin: one register, and a change of voters.
 *
 * "errors: 0" means that in every interleaving no two attempts, of either epoch, decide different values (the assertion
 * in DECIDE). docs/model/check runs the model and all mutants.
 *
 * The register is written once. Proposers make attempts in the old epoch and in the new one. Each epoch has three voters.
 *
 * What is simplified:
 *   - In one step an attempt deals with one voter: with any voters, in any order, or never. So a lost message is a step
 *     that is not taken, and a late one is a step that is taken late. A message that arrives twice changes nothing new.
 *   - A crash that keeps the disk is a pause.
 *   - Writing to disk and answering are one step. -DVOLATILE makes two of them.
 *   - A voter seals in one step, at any time or never. Sealed registers do not change, so a new voter copies all of one
 *     voter's registers in one step. It votes when it has those of a majority.
 *   - An old voter that stays in the new set copies from itself in the same way.
 *   - The next voter set is decided in a register of the old epoch. That register works like this one, so the model starts
 *     when the next set is known.
 *
 * O1, O2, N1 and N2 are the ballots of the attempts in the old and the new epoch. O2 and N2 may be zero: no such attempt.
 * Ballots are ordered by epoch first, so those of the new epoch are higher. If they were not (O1=2, N1=1, N2=3), the
 * assertion would fail: ballot 1 decides in the new epoch among two voters that copied nothing. The third copied a value
 * of ballot 2 that was never decided. Ballot 3 finds that one as the highest.
 *
 * Each mutant must break the assertion:
 *   -DNOSEAL       a sealed voter still votes
 *   -DNOPREPARE    a proposer skips the first phase
 *   -DONEVOTER     a new voter copies from one old voter only
 *   -DMINORITY     one vote decides
 *   -DVOLATILE     a voter answers before its disk has the vote, and forgets it
 *   -DTRUSTCOPIES  a proposer skips the second phase if a majority of new voters reports the same ballot
 */

#ifndef O1
#define O1 1
#endif
#ifndef O2
#define O2 2
#endif
#ifndef N1
#define N1 3
#endif
#ifndef N2
#define N2 4
#endif

#ifdef MINORITY
#define MAJORITY 1
#else
#define MAJORITY 2
#endif
#ifdef ONEVOTER
#define SOURCES 1
#else
#define SOURCES 2
#endif
#ifdef NOSEAL
#define OPEN(v) 1
#else
#define OPEN(v) (!(sealed & (1 << (v))))
#endif

#define HAS(set, v) ((set) & (1 << (v)))
#define COUNT(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1))

/* Each attempt has one ballot, and proposes it as its value. Zero means none. */
typedef Acceptor {
  byte promised;
  byte accepted;
  byte value
}

Acceptor old[3];
Acceptor new[3];
byte sealed;            /* the old voters that are sealed, a bit each */
byte taken[3];          /* for each new voter: the old voters whose registers it has */
byte voting;            /* the new voters that vote, a bit each */
byte decided;           /* the first decision */

#define DECIDE(v) assert(decided == 0 || decided == (v)); decided = (v)

/* Phase 1 with voter v. A promise that arrives after phase 2 has begun is ignored. */
#define PREPARE(voters, may, v) \
  :: d_step { !HAS(asked, v) && (may) && voters[v].promised <= ballot -> \
       voters[v].promised = ballot; \
       asked = asked | (1 << v); \
       if \
       :: phase == 1 && voters[v].accepted > highest -> \
            highest = voters[v].accepted; value = voters[v].value; same = 1 \
       :: phase == 1 && voters[v].accepted == highest && highest > 0 -> same = same + 1 \
       :: else \
       fi }

/* Phase 2 with voter v. */
#ifdef VOLATILE
#define ACCEPT(voters, may, v) \
  :: d_step { phase == 2 && !HAS(yes, v) && (may) && voters[v].promised <= ballot -> \
       voters[v].promised = ballot; voters[v].accepted = ballot; voters[v].value = value; \
       yes = yes | (1 << v) } \
  :: d_step { phase == 2 && !HAS(yes, v) && (may) && voters[v].promised <= ballot -> \
       yes = yes | (1 << v) }
#else
#define ACCEPT(voters, may, v) \
  :: d_step { phase == 2 && !HAS(yes, v) && (may) && voters[v].promised <= ballot -> \
       voters[v].promised = ballot; voters[v].accepted = ballot; voters[v].value = value; \
       yes = yes | (1 << v) }
#endif

#ifdef TRUSTCOPIES
#define SHORTCUT :: d_step { phase == 1 && same >= MAJORITY -> DECIDE(value); phase = 3 }
#else
#define SHORTCUT
#endif

#ifdef NOPREPARE
#define PROMISED 1
#else
#define PROMISED (COUNT(asked) >= MAJORITY)
#endif

#define ATTEMPT(voters, may) \
  byte asked, highest, value, yes, same, phase = 1; \
  do \
  PREPARE(voters, may(0), 0) \
  PREPARE(voters, may(1), 1) \
  PREPARE(voters, may(2), 2) \
  SHORTCUT \
  :: d_step { phase == 1 && PROMISED -> \
       if :: value == 0 -> value = ballot :: else fi; \
       highest = 0; same = 0; phase = 2 } \
  ACCEPT(voters, may(0), 0) \
  ACCEPT(voters, may(1), 1) \
  ACCEPT(voters, may(2), 2) \
  :: d_step { phase == 2 && COUNT(yes) >= MAJORITY -> DECIDE(value); phase = 3 } \
  od

#define ACTIVE(v) HAS(voting, v)

proctype OldAttempt(byte ballot) { ATTEMPT(old, OPEN) }
proctype NewAttempt(byte ballot) { ATTEMPT(new, ACTIVE) }

proctype Sealing() {
  do
  :: d_step { !HAS(sealed, 0) -> sealed = sealed | 1 }
  :: d_step { !HAS(sealed, 1) -> sealed = sealed | 2 }
  :: d_step { !HAS(sealed, 2) -> sealed = sealed | 4 }
  od
}

#define TAKE(v) \
  :: d_step { !HAS(voting, n) && HAS(sealed, v) && !HAS(taken[n], v) -> \
       taken[n] = taken[n] | (1 << v); \
       if \
       :: old[v].accepted > new[n].accepted -> \
            new[n].promised = old[v].accepted; \
            new[n].accepted = old[v].accepted; \
            new[n].value = old[v].value \
       :: else \
       fi }

proctype Joining(byte n) {
  do
  TAKE(0)
  TAKE(1)
  TAKE(2)
  :: d_step { !HAS(voting, n) && COUNT(taken[n]) >= SOURCES -> voting = voting | (1 << n); taken[n] = 0 }
  od
}

init {
  atomic {
    run OldAttempt(O1);
#if O2 > 0
    run OldAttempt(O2);
#endif
    run NewAttempt(N1);
#if N2 > 0
    run NewAttempt(N2);
#endif
    run Sealing();
    run Joining(0);
    run Joining(1);
    run Joining(2)
  }
}
