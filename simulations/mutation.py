"""Writes all mutants into one copy of the sources, so that one build serves them all.

Each mutated declaration gets a branch for each of its mutants. The variable MUTANT chooses among them at run time.
The sources are formatted, so indentation is enough to find a declaration.
"""

import re
from collections import defaultdict

from mutants import Mutant

MEMBER = re.compile(r"^( *)(?:[@\w()]+ )*?(func|init|subscript|var|let)\b.*\n(?:\n*\1[ {})\]].*\n)*", re.MULTILINE)
SWITCH = """
import Glibc
private let activeMutant = getenv("MUTANT").map { String(cString: $0) }
"""


def body_around(source: str, mutant: Mutant) -> tuple[int, int]:
    """Returns the range of the body, or of the initial value, that contains the mutant's change."""
    start = source.index(mutant.text)
    member = next(each for each in MEMBER.finditer(source) if each.end() > start + 1)
    depth = 0
    for place in range(member.start(2), member.end()):
        depth += (source[place] == "(") - (source[place] == ")")
        if depth == 0 and source[place] == "{":
            return place + 1, source.rindex("}", place, member.end())
        if depth == 0 and source[place] == "=" and member[2] in ("var", "let"):
            return place + 1, member.end() - 1
    raise ValueError(f"{mutant.name}: its text is in no body")


def with_mutants(source: str, mutants: list[Mutant]) -> str:
    branches: dict[tuple[int, int], str] = defaultdict(str)
    for mutant in mutants:
        if (count := source.count(mutant.text)) != 1:
            raise ValueError(f"{mutant.name}: its text occurs {count} times in {mutant.file}")
        start, end = body_around(source, mutant)
        mutated = source.replace(mutant.text, mutant.replacement)
        if not (mutated.startswith(source[:start]) and mutated.endswith(source[end:])):
            raise ValueError(f"{mutant.name}: its change must stay within one declaration's body")
        body = mutated[start:len(mutated) - len(source[end:])]
        branches[start, end] += f' if activeMutant == "{mutant.name}" {{{body}\n}} else'
    for (start, end), text in sorted(branches.items(), reverse=True):
        source = f"{source[:start]}{text} {{{source[start:end]}\n}}{source[end:]}"
    return source + SWITCH
